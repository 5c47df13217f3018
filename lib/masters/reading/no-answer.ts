// Lets a reading of several commands treat a failed one as an exception.

import type { Argument, Reply, Send } from "@/lib/engine/redis/node-api";
import { isRefusal } from "../refusal";

/** The server's error when the user may not read the key with any command. */
export const KEY_REFUSED = /NOPERM.* to access /i;
const COMMAND_REFUSED = /NOPERM|unknown command/i;

/** Sends a command, and returns the value of its reply. @throws NoAnswer */
export type Ask = (command: string, ...args: readonly Argument[]) => Promise<unknown>;

/** Thrown when a command gets an error reply or no reply. */
export class NoAnswer extends Error {
  readonly reply: Exclude<Reply, { kind: "answer" }>;

  constructor(reply: Exclude<Reply, { kind: "answer" }>) {
    super(reply.reason);
    this.reply = reply;
  }

  /** Whether the server refused with an error that matches. */
  says(words: RegExp): boolean {
    return this.reply.kind === "error" && words.test(this.reply.reason);
  }
}

export function toAsk(send: Send): Ask {
  return async (command, ...args) => {
    const reply = await send(command, ...args);
    if (reply.kind !== "answer") throw new NoAnswer(reply);
    return reply.value;
  };
}

/** Whether the server rejected a command, so that another may work. A forbidden, replaced or moved key would fail all. */
export function isCommandRejected(error: unknown): boolean {
  if (!(error instanceof NoAnswer) || !isRefusal(error.reply)) return false;
  return !error.says(KEY_REFUSED) && !error.says(/^(?:WRONGTYPE|MOVED|ASK)\b/);
}

/** Whether the server lacks the command, or the user may not run it on any key. */
export function isCommandRefused(error: unknown): boolean {
  return error instanceof NoAnswer && error.says(COMMAND_REFUSED) && !error.says(KEY_REFUSED);
}
