import type { Send } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";

/** A refused command is not sent again for this time, since each refusal adds to the server's ACL log. */
const REFUSED_MS = 5 * 60_000;
const REFUSED_COMMAND = /NOPERM.* to run |unknown command/i;

/** Reads named fields of a hash. */
export class FieldReader {
  #refusedUntil = 0;

  /** Null if the hash cannot be read. */
  async read(send: Send, key: Bytes, fields: readonly string[]): Promise<readonly (Buffer | null)[] | null> {
    if (performance.now() < this.#refusedUntil) return null;
    const reply = await send("HMGET", Buffer.from(key, "latin1"), ...fields);
    if (reply.kind === "answer") return [reply.value].flat().map((value) => (value instanceof Buffer ? value : null));
    if (reply.kind === "error" && REFUSED_COMMAND.test(reply.reason))
      this.#refusedUntil = performance.now() + REFUSED_MS;
    return null;
  }
}
