import { clearTimeout, performance, setImmediate, setTimeout } from "../timers";
import { type Connection, DOWN_AFTER_MS } from "./connection";

/** When a timer fires later than this, the process was blocked, milliseconds. */
const LATE_MS = 20;

const TIMEOUT = { kind: "timeout" } as const;

/**
 * Stops waiting after `limitMs`. The work continues: the server still executes a command that was sent.
 *
 * A blocked event loop of this process does not count as a slow server. When the time is over, replies that have already arrived are read first
 * (`setImmediate` runs after the sockets). When the timer itself fired late, the same time is added, since the first reply may require a second
 * request.
 */
export function withinLimit<T>(work: Promise<T>, limitMs: number): Promise<T | typeof TIMEOUT> {
  return new Promise((resolve, reject) => {
    const delayMs = Math.max(0, limitMs);
    const dueAt = performance.now() + delayMs;
    const end = () => setImmediate(() => resolve(TIMEOUT));
    let timer = setTimeout(() => {
      const lateMs = performance.now() - dueAt;
      if (lateMs < LATE_MS) end();
      else timer = setTimeout(end, Math.min(lateMs, delayMs));
    }, delayMs);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** As `withinLimit`, for an action that a person waits for. It may take seconds, but ends earlier when the server does not reply to anything. */
export async function whileAnswering<T>(
  connection: Pick<Connection, "isDown">,
  work: Promise<T>,
  limitMs: number,
): Promise<T | typeof TIMEOUT> {
  for (let leftMs = limitMs; ; leftMs -= DOWN_AFTER_MS) {
    const answer = await withinLimit(work, Math.min(leftMs, DOWN_AFTER_MS));
    if (answer !== TIMEOUT || leftMs <= DOWN_AFTER_MS || connection.isDown) return answer;
  }
}

/** Rounds milliseconds to whole microseconds. The clock is no more exact than that. */
export function wholeMicroseconds(ms: number): number {
  return Math.round(ms * 1000) / 1000;
}
