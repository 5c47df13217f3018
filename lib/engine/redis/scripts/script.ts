import { createHash } from "node:crypto";
import type { Argument } from "../connection/command";
import type { Reply, Send } from "../connection/connection";

/** A Lua script, and the hash by which the server knows it. */
export interface Script {
  readonly source: string;
  /** SHA-1 of the source, hexadecimal. */
  readonly sha: string;
}

export function script(source: string): Script {
  const sha = createHash("sha1").update(source).digest("hex");
  return { source, sha };
}

/** Keys and arguments of a script. */
export interface ScriptInput {
  readonly keys: readonly Argument[];
  readonly args: readonly Argument[];
}

/**
 * Runs a script by its hash, and sends its source when the server does not know it (a new server, or SCRIPT FLUSH).
 *
 * @param mayContinue checked before the source is sent: after the caller gave up, that second command would leave a key without an owner
 * @returns `not_sent` when `mayContinue` returned false: the server has executed nothing
 */
export async function runScript(
  send: Send,
  script: Script,
  input: ScriptInput,
  mayContinue: () => boolean = () => true,
): Promise<Reply> {
  const rest = [input.keys.length, ...input.keys, ...input.args];
  const reply = await send("EVALSHA", script.sha, ...rest);
  if (reply.kind !== "error" || !reply.reason.startsWith("NOSCRIPT")) return reply;
  if (!mayContinue()) return { kind: "not_sent", reason: "canceled before the script was loaded" };
  return send("EVAL", script.source, ...rest);
}
