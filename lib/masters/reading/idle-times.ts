import { type Connection, keyArgument, runScript, withinLimit } from "@/lib/engine/redis/node-api";
import { READ_IDLE } from "../lua/scripts.generated";
import type { IdleTime, ReadAnswer, ScanAnswer } from "../master";
import { isRefusal } from "../refusal";
import { toRemainingMs } from "./ttl";

/**
 * How long to wait after a refusal before reading idle times again. An LFU policy or a missing permission rarely
 * changes, and each refusal is an entry in the server's ACL log.
 */
const RETRY_AFTER_REFUSAL_MS = 10 * 60_000;

interface IdleSource {
  readonly send: Connection["send"];
  readonly limitMs: number;
  /** On a cluster each key gets its own script call, because one call cannot take keys of several hash slots. */
  readonly isCluster: boolean;
  /** Whether a console's reads may reset the idle time: without `CLIENT NO-TOUCH`, and always assumed on a cluster. */
  readonly doReadsTouch: boolean;
}

/** Reads the idle times of keys, and tracks when this console's own reads may have reset them. */
export class IdleTimes {
  /** For each key of the latest `read` call: when this console last read its content, monotonic milliseconds. */
  #readAt = new Map<string, number>();
  #refusedAt = Number.NEGATIVE_INFINITY;

  noteRead<Answer extends ReadAnswer | ScanAnswer>(answer: Answer): Answer {
    if (this.#readAt.size > 0 && "readings" in answer)
      for (const { resource } of answer.readings)
        if (this.#readAt.has(resource)) this.#readAt.set(resource, performance.now());
    return answer;
  }

  /** Implements `Master.readIdle`. */
  async read(resources: readonly string[], source: IdleSource): Promise<readonly (IdleTime | null)[] | null> {
    const { send, limitMs, isCluster, doReadsTouch } = source;
    const sentAt = performance.now();
    if (sentAt - this.#refusedAt < RETRY_AFTER_REFUSAL_MS) return null;
    this.#readAt = new Map(resources.map((resource) => [resource, this.#readAt.get(resource) ?? sentAt]));
    const batches = isCluster ? resources.map((resource) => [resource]) : [resources];
    const [replies, hasOtherReader] = await Promise.all([
      Promise.all(
        batches.map((keys) =>
          withinLimit(runScript(send, READ_IDLE, { keys: keys.map(keyArgument), args: [] }), limitMs),
        ),
      ),
      doReadsTouch && mayHaveOtherConsole(source),
    ]);
    if (replies.every(isRefusal)) this.#refusedAt = sentAt;
    const times = replies.flatMap((reply) =>
      reply.kind === "answer" && Array.isArray(reply.value) ? reply.value : [],
    );
    if (hasOtherReader || times.length !== 2 * resources.length) return null;
    return resources.map((resource, index) => {
      const [seconds, pttl] = [Number(times[2 * index]), Number(times[2 * index + 1])];
      const readMsAgo = doReadsTouch ? sentAt - (this.#readAt.get(resource) ?? sentAt) : Number.POSITIVE_INFINITY;
      return seconds < 0 ? null : { idleMs: 1000 * seconds, remainingMs: toRemainingMs(pttl), readMsAgo };
    });
  }
}

/**
 * Whether another console may read this server. Each console has one tracking connection, so a second one suggests
 * another console. True also if INFO fails.
 */
async function mayHaveOtherConsole({ send, limitMs }: IdleSource): Promise<boolean> {
  const reply = await withinLimit(send("INFO", "clients"), limitMs);
  return reply.kind !== "answer" || Number(/^tracking_clients:(\d+)/m.exec(String(reply.value))?.[1] ?? 0) > 1;
}
