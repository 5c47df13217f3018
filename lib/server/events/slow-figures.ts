import type { NamedEvent, StreamEvents } from "@/lib/contract";
import { type Clock, repeat } from "@/lib/engine/core";
import type { EventWriter, OutgoingEvent } from "./writer";

const EVERY_MS = 5000;

/** The fields of a cluster that differ in every reading. */
const FIGURES = new Set([
  ...["readAt", "nodeTimeoutMs", "behindMs", "uptimeMs", "roundTripMs", "voteLimitMs", "clockOffsetMs"],
  ...[
    "keys",
    "keysPerSecond",
    "progress",
    "ageMs",
    "passAgeMs",
    "lastAnswerMsAgo",
    "quarantinedForMs",
    "lagMs",
    "agoMs",
  ],
]);

/** Holds back the `cluster` and `locks` events in which only figures changed, and sends the latest of each every `EVERY_MS`. */
export function slowFigures(writer: EventWriter, clock: Clock): EventWriter {
  const pending = new Map<string, OutgoingEvent>();
  const sentStates = new Map<string, string>();
  const flush = (): void => {
    // Without its ID, which would be lower than those sent meanwhile.
    for (const { name, data } of pending.values()) writer.send({ name, data: { ...data } });
    pending.clear();
  };
  writer.onEnd(repeat(clock, EVERY_MS, flush));
  return {
    ...writer,
    get isBehind() {
      return writer.isBehind;
    },
    send(event) {
      const state = encodeState(event as NamedEvent<StreamEvents>);
      if (state !== null && state === sentStates.get(event.name)) return void pending.set(event.name, event);
      if (state !== null) sentStates.set(event.name, state);
      pending.delete(event.name);
      writer.send(event);
    },
  };
}

/** What an event says besides its figures; null if it is always sent at once. */
function encodeState({ name, data }: NamedEvent<StreamEvents>): string | null {
  if (name === "cluster") return JSON.stringify(data, (key, value) => (FIGURES.has(key) ? undefined : value));
  if (name !== "locks" || data.changed.length + data.removed.length > 0) return null;
  return JSON.stringify([data.page?.ids, data.scan.complete, data.scan.gaps, data.scan.failure]);
}
