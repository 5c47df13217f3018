import { callApi } from "./api";
import type { Json } from "./contract-console";

/** One event of a stream. */
export interface ReadEvent {
  readonly id: string;
  readonly name: string;
  readonly data: Json;
}

/**
 * Reads a stream until an event is there, then leaves it.
 *
 * @param path below `/api/v1/`
 * @returns everything that came, the one that was waited for last
 */
export async function readEvents(
  path: string,
  isLast: (event: ReadEvent) => boolean,
  headers: Readonly<Record<string, string>> = {},
): Promise<readonly ReadEvent[]> {
  const leaving = new AbortController();
  const response = await callApi(path, { headers, signal: leaving.signal });
  const events: ReadEvent[] = [];
  const decoder = new TextDecoder();
  let text = "";
  for await (const chunk of response.body ?? []) {
    text += decoder.decode(chunk, { stream: true });
    const blocks = text.split("\n\n");
    text = blocks.pop() ?? "";
    for (const block of blocks) {
      const event = eventOf(block);
      if (event === null) continue;
      events.push(event);
      if (!isLast(event)) continue;
      leaving.abort();
      return events;
    }
  }
  throw new Error("the stream ended before the event came");
}

/** Null for a block that is no event, such as the time to come back after. */
function eventOf(block: string): ReadEvent | null {
  const field = (name: string) => new RegExp(`^${name}: (.+)$`, "m").exec(block)?.[1];
  const name = field("event");
  return name === undefined ? null : { id: field("id") ?? "", name, data: JSON.parse(field("data") ?? "null") };
}
