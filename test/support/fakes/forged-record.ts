import type { LabEvent, LabRun, LabVote } from "@/lib/contract";
import type { Scenario } from "@/lib/lab";

/** A record as it would be had one thing not happened, or happened otherwise. */
export type Forgery = (events: readonly LabEvent[]) => readonly LabEvent[];

/** What would make a claim of a scenario false, by the claim with # for its numbers: they differ with the number of masters. */
export type Forgeries = Readonly<Record<string, readonly Forgery[]>>;

type Kind = LabEvent["kind"];
type EventOf<Name extends Kind> = Extract<LabEvent, { readonly kind: Name }>;

/** Claims that no forgery is known for, and forgeries that the verdict does not notice. */
export function blindSpots(
  { events, n, crowd, checks }: LabRun,
  scenario: Scenario,
  forgeries: Forgeries = {},
): readonly string[] {
  return checks.flatMap(({ says }) => {
    const own = forgeries[says.replace(/\d+/g, "#")] ?? [];
    if (own.length === 0) return [`${says}: nothing makes it false`];
    return own.flatMap((forge, index) => {
      return scenario.check(forge(events), n, crowd)[says] === false
        ? []
        : [`${says}: still so after forgery ${index + 1}`];
    });
  });
}

/** Changes the events of one kind. @param change also gets the whole record */
export function changed<Name extends Kind>(
  kind: Name,
  change: (event: EventOf<Name>, events: readonly LabEvent[]) => LabEvent,
): Forgery {
  return (events) => events.map((event) => (isOf(event, kind) ? change(event, events) : event));
}

/** Removes the events of one kind for which `is` returns true. */
export function without<Name extends Kind>(
  kind: Name,
  is: (event: EventOf<Name>, events: readonly LabEvent[]) => boolean = () => true,
): Forgery {
  return (events) => events.filter((event) => !(isOf(event, kind) && is(event, events)));
}

/** A client is granted a lock just after somebody else was, instead of when it was. */
export function grantedBeside(client: string, holder: string): Forgery {
  return changed("granted", (event, events) => {
    const held = events.find((each) => each.kind === "granted" && each.client === holder);
    return event.client === client && held?.kind === "granted"
      ? { ...event, resource: held.resource, atMs: held.atMs + 1 }
      : event;
  });
}

/** What masters said to a client is otherwise. */
export function voted(client: string, change: (vote: LabVote) => Partial<LabVote>): Forgery {
  return (events) =>
    events.map((event) =>
      "votes" in event && event.client === client
        ? { ...event, votes: event.votes.map((vote) => ({ ...vote, ...change(vote) })) }
        : event,
    );
}

function isOf<Name extends Kind>(event: LabEvent, kind: Name): event is EventOf<Name> {
  return event.kind === kind;
}
