// Events carry copies of `resources`: a listener that modified the lock's own list would change which keys are extended and released.

import type { Engine } from "./engine";
import { releaseLossError } from "./errors";
import type { Holding } from "./lock";
import type { LockKey, ReleaseOutcome } from "./outcomes";
import { releaseEverywhere } from "./release";

export function reportAcquired(holding: Holding, isTakeover: boolean): void {
  const { events } = holding.engine;
  if (events.has("acquired")) {
    events.emit("acquired", {
      resources: [...holding.resources],
      validityMs: holding.remaining(),
      attempts: holding.attempts,
      fencingToken: holding.fence,
      isTakeover,
    });
  }
  if (events.has("lost")) holding.watch();
}

/** Releases a lock and emits its events. A repeated call that sends nothing emits nothing. */
export function releaseAndReport(engine: Engine, key: LockKey, holding: Holding | null): Promise<ReleaseOutcome> {
  if (holding?.releasing) return holding.releasing;
  const { events } = engine;
  const channel = engine.channels?.release;
  if (!events.has("released") && !events.has("lost") && !channel?.hasSubscribers)
    return releaseEverywhere(engine, key, holding);
  const heldMs = holding && engine.clock.now() - holding.startedAt;
  const wasValid = holding !== null && holding.remaining() > 0;
  const releasing = releaseEverywhere(engine, key, holding);
  void releasing.then((outcome) => {
    const error = wasValid && holding.loss === null ? releaseLossError(key.resources, outcome) : null;
    if (error !== null) events.emit("lost", { resources: [...key.resources], error });
    events.emit("released", { resources: [...key.resources], outcome: outcome.kind });
    channel?.publish({
      resources: [...key.resources],
      label: holding?.settings.label ?? null,
      outcome: outcome.kind,
      heldMs,
    });
  });
  return releasing;
}
