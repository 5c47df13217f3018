import type { LabAudience, LabEvent, LabQuestion, LabRun } from "../../schemas/lab/lab";

/** A run without its record. */
type LabRunStatus = Omit<LabRun, "events">;

/**
 * What `GET /api/v1/lab/events` streams, by event name. `run` first, and again with each new run; then what is added to its record.
 * Events come in the order in which the lab received them; `atMs` is when they happened.
 */
export interface LabStreamEvents {
  /** The current or last run, with its record so far; null = there was none. */
  readonly run: { readonly run: LabRun | null };
  readonly more: { readonly status: LabRunStatus; readonly events: readonly LabEvent[] };
  readonly audience: LabAudience;
  readonly ping: { readonly readAt: number };
}

/** Whether the event is one that a question's cue selects. */
export function matchesCue(event: LabEvent, cue: LabQuestion["cue"]): boolean {
  switch (cue.kind) {
    case "told":
      return event.kind === "told" && event.step === cue.step;
    case "fault":
      if (event.kind !== "fault" || event.act !== cue.act) return false;
      return cue.client === undefined || [event, ...event.links].some(({ client }) => client === cue.client);
    case "operator":
      return event.kind === "operator" && event.action === cue.action;
    case "raw":
      return event.kind === "raw" && event.command.startsWith(cue.command);
    case "ending":
      return event.kind === "ending" && event.client === cue.client;
  }
}
