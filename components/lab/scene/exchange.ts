import type { LabEvent, LabVote } from "@/lib/contract";

/** How long the replies to a request stay visible, milliseconds of the record. */
const LINGER_MS = 1500;
/** A request to the nodes, and their replies. */
export interface Exchange {
  readonly about: string;
  readonly votes: readonly (LabVote & { readonly tone: Tone })[];
  readonly hasReplies: boolean;
}

/** What a reply means for the client. asked: there is none yet. neutral: there was nothing to do. */
export type Tone = "asked" | "yes" | "no" | "neutral" | "silent";

/** The latest exchange of a client, while it is visible. @param events of the whole run, also after `atMs` */
export function exchangeOf(client: string, events: readonly LabEvent[], atMs: number): Exchange | null {
  // From the end, because a long run has hundreds of events and renders many times a second.
  const latest = events.findLast(
    (event) =>
      "client" in event && event.client === client && votesOf(event) !== null && beginOf(event, events) <= atMs,
  );
  if (latest === undefined || atMs > latest.atMs + LINGER_MS) return null;
  const hasReplies = latest.atMs <= atMs;
  const votes = (votesOf(latest) ?? []).map(
    (vote) => ({ ...vote, tone: hasReplies ? toneOf(vote.kind) : "asked" }) as const,
  );
  return { about: aboutOf(latest), votes, hasReplies };
}

/** When the first request of an exchange was sent. */
function beginOf(event: LabEvent, events: readonly LabEvent[]): number {
  if ("askedMs" in event) return event.askedMs;
  if (event.kind !== "released") return event.atMs;
  return events.findLast((each) => each.kind === "ending" && each.id === event.id)?.atMs ?? event.atMs;
}

function votesOf(event: LabEvent): readonly LabVote[] | null {
  if ("votes" in event) return event.votes;
  if (event.kind !== "raw") return null;
  const { node, answer } = event;
  const kind = answer === null ? "timeout" : answer === "+OK" ? "granted" : answer === "$-1" ? "refused" : "answered";
  return [{ node, kind, text: answer ?? "timeout" }];
}

function aboutOf(event: LabEvent): string {
  if (event.kind === "raw") return event.command;
  if (event.kind === "released") return "release";
  return "resource" in event ? `acquire ${event.resource}` : event.kind;
}

const NO_ANSWER: readonly string[] = ["timeout", "unreachable", "pending"];
const YES: readonly string[] = ["granted", "extended", "healed", "released"];

export function toneOf(kind: string): Tone {
  if (NO_ANSWER.includes(kind)) return "silent";
  if (kind === "gone" || kind === "answered") return "neutral";
  return YES.includes(kind) ? "yes" : "no";
}
