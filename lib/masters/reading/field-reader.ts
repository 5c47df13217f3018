import type { Reply, Send } from "@/lib/engine/redis/node-api";
import type { Bytes } from "@/lib/masters/layouts";

/** A refused command is not sent again for this time, since each refusal adds to the server's ACL log. */
const REFUSED_MS = 5 * 60_000;
const REFUSED_COMMAND = /NOPERM.* to run |unknown command/i;

/** Reads named fields of a hash. Of the ACLs of earlier releases, the Reader allows only HMGET, and the Operator only HGET. */
export class FieldReader {
  readonly #refusedUntil = { HMGET: 0, HGET: 0 };

  /** Null if the hash cannot be read. */
  async read(send: Send, key: Bytes, fields: readonly string[]): Promise<readonly (Buffer | null)[] | null> {
    const name = Buffer.from(key, "latin1");
    for (const command of ["HMGET", "HGET"] as const) {
      if (performance.now() < this.#refusedUntil[command]) continue;
      const replies = await Promise.all(
        command === "HMGET" ? [send(command, name, ...fields)] : fields.map((field) => send(command, name, field)),
      );
      if (replies.every((reply) => reply.kind === "answer"))
        return replies.flatMap(({ value }) => value).map((value) => (value instanceof Buffer ? value : null));
      if (!replies.some(isRefused)) return null;
      this.#refusedUntil[command] = performance.now() + REFUSED_MS;
    }
    return null;
  }
}

function isRefused(reply: Reply): boolean {
  return reply.kind === "error" && REFUSED_COMMAND.test(reply.reason);
}
