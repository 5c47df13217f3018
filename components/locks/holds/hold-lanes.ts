import {
  type ClientIdentity,
  describeHoldEnd,
  type Hold,
  type HoldList,
  isProvenOverlap,
  TRACED_ERROR_MS,
} from "@/lib/contract";
import type { TimeRange } from "../../history/range";
import type { Span } from "../../history/spans";
import { getHost } from "../holder-connection";

/**
 * `late`: from the end of a hold to its release. `valid`: from there to the end of its validity, if no release is known. `overlap` and
 * `possible_overlap`: the parts of those times in which another hold lasted.
 */
export type MarkKind = "waiting" | "held" | "current" | "expired" | "late" | "valid" | "overlap" | "possible_overlap";
/** Ends other than a release or an expiry, and the loss of the holder. */
export type PinKind = Exclude<NonNullable<Hold["end"]>, "released" | "expired"> | "disconnected";

export interface HolderLane {
  readonly key: string;
  readonly name: string;
  readonly client: ClientIdentity | null;
  readonly marks: Span<{ readonly kind: MarkKind }>[];
  readonly pins: { readonly kind: PinKind; readonly at: number; readonly word?: string }[];
}

export const UNIDENTIFIED = "Unidentified";
/** Shortest default range, milliseconds. */
const SPAN_MS_MIN = 10_000;

/** Its keys went without its holder. */
export function isCutShort({ end }: Hold): boolean {
  return end === "lost" || end === "force_expired" || end === "revoked";
}

/** Until when its holder could rely on a hold, or is known to have. */
function findReliedUntil(hold: Hold, readAt: number): number {
  const { endedAt, releasedAt, validUntil } = hold;
  if (endedAt === null) return readAt;
  return releasedAt ?? (isCutShort(hold) ? Math.max(endedAt, Math.min(readAt, validUntil ?? readAt)) : endedAt);
}

/** Null for an ordinary end. */
export function findPinKind({ end, mayBeLostBy, conclusions }: Hold): PinKind | null {
  if (conclusions?.some(({ kind }) => kind === "unchecked_delete")) return "lost";
  if (mayBeLostBy !== null) return "unknown";
  return end === "released" || end === "expired" ? null : end;
}

/** One lane for each client, else for each label or host, and one for all other holders. Sorted by name, so that lanes keep their places. */
export function buildLanes({ holds, readAt }: Pick<HoldList, "holds" | "readAt">): HolderLane[] {
  const lanes = new Map<string, HolderLane>();
  const getLane = (client: ClientIdentity | null, label: string | null): HolderLane => {
    const key = client === null ? `label ${label ?? ""}` : `client ${client.id}`;
    const lane = lanes.get(key) ?? { key, name: client?.name ?? label ?? UNIDENTIFIED, client, marks: [], pins: [] };
    lanes.set(key, lane);
    return lane;
  };
  for (const hold of holds) {
    const { startedAt, endedAt, end, releasedAt, holderLostAt } = hold;
    const { marks, pins } = getLane(hold.client, hold.label ?? getHost(hold.connection));
    marks.push({
      kind: end === "expired" ? "expired" : endedAt === null ? "current" : "held",
      from: startedAt,
      until: endedAt ?? readAt,
    });
    if (holderLostAt !== null) pins.push({ kind: "disconnected", at: holderLostAt });
    if (hold.connection?.closedAt)
      pins.push({ kind: "disconnected", at: hold.connection.closedAt, word: "connection closed" });
    const pin = findPinKind(hold);
    if (endedAt !== null && pin !== null) pins.push({ kind: pin, at: endedAt, word: describeHoldEnd(hold) });
    const until = findReliedUntil(hold, readAt);
    if (endedAt !== null && until > endedAt) {
      marks.push({ kind: releasedAt === null ? "valid" : "late", from: endedAt, until });
      for (const next of holds.filter((other) => other.startedAt > startedAt && other.startedAt < until))
        marks.push({
          kind:
            releasedAt !== null && isProvenOverlap(hold, next, hold.connection ? TRACED_ERROR_MS : undefined)
              ? "overlap"
              : "possible_overlap",
          from: next.startedAt,
          until: Math.min(until, findReliedUntil(next, readAt)),
        });
    }
    for (const { client, from, until } of hold.waits)
      getLane(client, client === null ? "Waiters" : null).marks.push({ kind: "waiting", from, until });
  }
  return [...lanes.values()].sort(
    (a, b) => a.name.localeCompare(b.name, "en", { numeric: true }) || (a.client?.pid ?? 0) - (b.client?.pid ?? 0),
  );
}

/** At most `max` lanes: the most recent holders keep their own, and the others share the last one. */
export function foldLanes(lanes: readonly HolderLane[], max: number): readonly HolderLane[] {
  if (lanes.length <= max) return lanes;
  const lastHeld = ({ marks }: HolderLane): number => marks.find(({ kind }) => kind !== "waiting")?.from ?? 0;
  const rest = lanes.toSorted((a, b) => lastHeld(b) - lastHeld(a)).slice(max - 1);
  const shared: HolderLane = {
    key: "others",
    name: `${rest.length} others`,
    client: null,
    marks: rest.flatMap(({ marks }) => marks),
    pins: rest.flatMap(({ pins }) => pins),
  };
  return [...lanes.filter((lane) => !rest.includes(lane)), shared];
}

/**
 * The times to draw. They leave out the part of the range whose holds were not listed, which would look free.
 *
 * @param isRelative a range such as "1h" also leaves out the time before a console ran
 */
export function getDrawnRange(
  { holds, hasMore, gaps, readAt }: HoldList,
  requested: TimeRange | null,
  isRelative: boolean = false,
): TimeRange {
  const first = holds.at(-1)?.startedAt ?? readAt;
  if (requested !== null) {
    const unrecorded = gaps.find(
      ({ from, until, reason }) => isRelative && !reason && from <= requested.from && until <= first,
    );
    const from = Math.max(requested.from, hasMore ? first : (unrecorded?.until ?? 0));
    return { from, to: Math.max(from + 1, from < readAt ? Math.min(requested.to, readAt) : requested.to) };
  }
  const last = Math.max(first, ...holds.map((hold) => findReliedUntil(hold, readAt)));
  const spanMs = Math.max(SPAN_MS_MIN, last - first);
  // A long idle time would squeeze the holds into a sliver.
  const to = readAt - last <= spanMs ? readAt : Math.round(last + spanMs / 20);
  return { from: hasMore && first < to ? first : Math.min(Math.round(first - spanMs / 50), to - SPAN_MS_MIN), to };
}

/** The holds whose holder had the lock at a moment, or could still rely on it. */
export function findHoldsAt({ holds, readAt }: HoldList, at: number): Hold[] {
  return holds.filter((hold) => hold.startedAt <= at && at <= findReliedUntil(hold, readAt));
}
