import { type AuditEntry, doubleHolderSchema, isExpectedOverlap } from "@/lib/contract";
import type { EngineEvent } from "@/lib/engine/core";
import type { IncidentLog } from "@/lib/locks";
import type { Series } from "./exposition";

/**
 * The outcomes of actions on locks, whose series start at 0. Refusals are left out, because each error code would add a
 * series to each action.
 */
const LOCK_OUTCOMES: Readonly<Record<string, readonly string[]>> = {
  "lock.acquired": [
    "acquired",
    ...["held_by_other", "quorum_unreachable", "too_late", "deadline", "aborted"].map((why) => `not_acquired: ${why}`),
  ],
  "lock.extended": ["extended", "lost", "unknown"],
  "lock.released": ["released", "expired", "lost", "unknown"],
  "lock.lost": ["lost"],
  "lock.force_expired": ["expired", "partial", "none"],
  "lock.revoked": ["revoked", "partial", "none"],
  "lock.restored": ["restored"],
  "lock.release_requested": ["released", "still_held", "not_delivered"],
  "lock.traced": ["traced", "cancelled"],
};

/** A counter for each combination of labels. */
class Counter {
  readonly #counts = new Map<string, { readonly labels: Series["labels"]; value: number }>();

  add(labels: Series["labels"], by = 1): void {
    this.#counts.getOrInsert(JSON.stringify(labels), { labels, value: 0 }).value += by;
  }

  series(): Iterable<Series> {
    return this.#counts.values();
  }
}

/** Counters of `GET /metrics` since the console started. */
export class Tally {
  readonly actions = new Counter();
  readonly votes = new Counter();
  readonly extensions = new Counter();
  readonly incidents = new Counter();
  readonly possibleOverlaps = new Counter();

  constructor(watch: Pick<IncidentLog, "onIncident">) {
    // Each series begins with 0: Prometheus computes no increase for the first value of a series.
    for (const cause of doubleHolderSchema.shape.cause.shape.kind.options) this.incidents.add({ cause }, 0);
    for (const outcome of ["extended", "lost", "unknown"]) this.extensions.add({ outcome }, 0);
    for (const [action, outcomes] of Object.entries(LOCK_OUTCOMES))
      for (const outcome of [...outcomes, "failed"]) this.actions.add({ action, ...outcomeOf(action, outcome) }, 0);
    this.possibleOverlaps.add({}, 0);
    watch.onIncident((incident) => {
      if (isExpectedOverlap(incident)) this.possibleOverlaps.add({});
      else this.incidents.add({ cause: incident.cause.kind });
    });
  }

  /** @param entry the outcome of an action, as it is in the record */
  noteAction({ action, outcome, details }: AuditEntry): void {
    this.actions.add({ action, ...outcomeOf(action, outcome ?? "") });
    for (const { node, vote } of votesIn(details)) this.votes.add({ action, node, vote });
  }

  /** Counts every extension, also those of locks that the console keeps alive. */
  noteEngine(event: EngineEvent): void {
    if (event.kind !== "extend") return;
    this.extensions.add({ outcome: event.outcome === "capped" ? "unknown" : event.outcome });
  }
}

/** An outcome is `word` or `word: reason`. Only actions on locks and refusals take both from closed lists, as labels must. */
function outcomeOf(action: string, outcome: string): { readonly outcome: string; readonly reason: string } {
  const [word = "", reason = ""] = outcome.split(": ");
  const isClosed = action.startsWith("lock.") || word === "refused" || word === "failed";
  return isClosed ? { outcome: word, reason } : { outcome: "done", reason: "" };
}

function votesIn(details: unknown): readonly { readonly node: string; readonly vote: string }[] {
  const votes = typeof details === "object" && details !== null && "votes" in details ? details.votes : null;
  return Array.isArray(votes) ? votes : [];
}
