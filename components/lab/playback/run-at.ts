import { type LabEvent, type LabQuestion, type LabRun, matchesCue } from "@/lib/contract";
import { isRunOn } from "@/lib/web";

/** Distance to an event, to stop just before it. */
const BEFORE_MS = 0.001;

/** The run as it was at a time of its record. */
export function runAt(run: LabRun, atMs: number): LabRun {
  const isEnd = !isRunOn(run) && atMs >= run.tookMs;
  if (isEnd) return run;
  const isBefore = run.state === "starting" || (run.events[0]?.atMs ?? Number.POSITIVE_INFINITY) > atMs;
  const claims = run.claims.filter(({ fromMs }) => fromMs <= atMs);
  const begun = new Set(claims.map(({ id }) => id));
  return {
    ...run,
    state: isBefore ? "starting" : "playing",
    problem: null,
    tookMs: Math.min(atMs, run.tookMs),
    events: run.events.filter((event) => event.atMs <= atMs),
    claims,
    overlaps: run.overlaps.filter(({ first, second }) => begun.has(first) && begun.has(second)),
    checks: [],
    answers: [],
  };
}

/** Events that describe processes and clocks, not actions. */
const SEEN_ONLY: readonly LabEvent["kind"][] = ["node", "client", "clock"];

/** Times that "Step forward" and "Step back" move to. */
export function stopsOf({ events }: Pick<LabRun, "events">): readonly number[] {
  return events.filter(({ kind }) => !SEEN_ONLY.includes(kind)).map(({ atMs }) => atMs);
}

/** Time of the first stop. Before it, processes are started. */
export function firstOf(run: Pick<LabRun, "events">): number {
  return stopsOf(run)[0] ?? 0;
}

/** A pause of the replay, so that a sentence can be read. */
export interface Rest {
  /** When the record contains what the sentence tells: the nodes are read in intervals. */
  readonly atMs: number;
  readonly text: string;
  /** Real milliseconds. */
  readonly forMs: number;
}

const LOOK_MS = 1000;
const LETTER_MS = 28;
/** The nodes are read in intervals. After this time, the record contains the effect of an event on them. Milliseconds. */
export const SEEN_WITHIN_MS = 200;

const OVERTAKING: readonly LabEvent["kind"][] = [
  "granted",
  "ending",
  "lost",
  "write",
  "raw",
  "operator",
  "client",
  "fault",
];

/** Whether the diagram no longer shows what the preceding sentence says. A sentence about a contest covers all its holds. */
export function isOvertaking(event: LabEvent): boolean {
  return OVERTAKING.includes(event.kind) && !("contest" in event && event.contest !== undefined);
}

/** A pause for each sentence, as long as it takes to read. */
export function restsOf({ events }: Pick<LabRun, "events">): readonly Rest[] {
  const told = events.filter((event) => event.kind === "told");
  return told.map(({ atMs, text }, index) => {
    const overtaking = events.find((event) => event.atMs > atMs && isOvertaking(event));
    // A request is recorded with its outcome, but the diagram shows it from the moment it is sent.
    const requests = events.flatMap((event) => ("askedMs" in event && event.askedMs > atMs ? event.askedMs : []));
    const nextMs = Math.min(...requests, ...[told[index + 1], overtaking].flatMap((event) => event?.atMs ?? []));
    return {
      atMs: Math.max(atMs, Math.min(atMs + SEEN_WITHIN_MS, nextMs - BEFORE_MS)),
      text,
      forMs: LOOK_MS + LETTER_MS * text.length,
    };
  });
}

/** A question, and the time at which the replay waits for its answer. */
export interface Gate {
  readonly question: LabQuestion;
  readonly atMs: number;
}

/** The first open question whose event is in the record; null if there is none. @param isAnswered by id */
export function gateOf(
  events: readonly LabEvent[],
  questions: readonly LabQuestion[],
  isAnswered: (id: string) => boolean,
): Gate | null {
  for (const question of questions) {
    if (isAnswered(question.id)) continue;
    const event = events.find((each) => matchesCue(each, question.cue));
    if (event !== undefined) return { question, atMs: event.atMs - BEFORE_MS };
  }
  return null;
}
