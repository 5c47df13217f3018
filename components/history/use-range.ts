import { createSerializer, parseAsIsoDateTime, parseAsStringLiteral, useQueryStates } from "nuqs";
import { getLockPath } from "@/lib/contract";
import { type RangeRequest, useDefaultStart, useServerTime, useZone } from "@/lib/web";
import { RANGES, type RangeName, rangeOf, type TimeRange } from "./range";

/** A new measurement is written so often, milliseconds. */
const STEP_MS = 10_000;

/** A hold at the end of a range may still end or be released late, milliseconds. */
const SETTLE_MS = 60_000;

const PARAMETERS = {
  range: parseAsStringLiteral(RANGES),
  from: parseAsIsoDateTime,
  to: parseAsIsoDateTime,
  /** The chosen moment. */
  at: parseAsIsoDateTime,
};

const serialize = createSerializer(PARAMETERS);

/** The path of a page with a range, and a moment in it. */
export function withRange(path: string, { from, to }: TimeRange, at: number): string {
  return serialize(path, { from: new Date(from), to: new Date(to), at: new Date(at) });
}

/** Shown on each side of a moment on a lock's page, milliseconds. */
const AROUND_MS = 60_000;

export function rangeAround(at: number): TimeRange {
  return { from: Math.max(0, at - AROUND_MS), to: at + AROUND_MS };
}

/** The page of a lock, with its holds around a moment. @param id percent-encoded */
export function getLockPathAt(id: string, at: number): string {
  return withRange(getLockPath(id), rangeAround(at), at);
}

/** The range in the URL: a name, or two times. */
export function useRange() {
  const [{ range, from, to, at }, setParameters] = useQueryStates(PARAMETERS, { history: "push" });
  const own = from !== null && to !== null && from < to ? { from: from.getTime(), to: to.getTime() } : null;
  return {
    /** Null for a custom range. */
    name: own === null ? (range ?? ("auto" as const)) : null,
    custom: own,
    /** The chosen moment, epoch milliseconds. */
    at: at?.getTime() ?? null,
    chooseMoment: (chosen: number) => void setParameters({ at: new Date(chosen) }, { history: "replace" }),
    choose: (name: RangeName | "auto") =>
      void setParameters({ range: name === "auto" ? null : name, from: null, to: null }),
    chooseOwn: (chosen: TimeRange, moment?: number) =>
      void setParameters({
        range: null,
        from: new Date(chosen.from),
        to: new Date(chosen.to),
        ...(moment !== undefined && { at: new Date(moment) }),
      }),
    /** Adds this range to the path of another page. */
    keepRange: (path: string) => serialize(path, { range, from, to }),
  };
}

function untilNow(range: TimeRange, now: number): TimeRange {
  return range.from < now ? { ...range, to: Math.min(range.to, now) } : range;
}

export function useSteppedNow(stepMs: number = STEP_MS): number | null {
  return useServerTime((epochMs) => (epochMs === null ? null : Math.ceil(epochMs / stepMs) * stepMs));
}

/** The range in the URL, for an endpoint that has its own default. Null until the server's time is known. */
export function useRangeRequest(): RangeRequest | null {
  const { name, custom } = useRange();
  const zone = useZone();
  const now = useSteppedNow();
  if (now === null) return null;
  if (name === "auto") return { key: name, range: null, isLive: true };
  if (name !== null) return { key: name, range: rangeOf(name, now, zone), isLive: true };
  return (
    custom && { key: `${custom.from} ${custom.to}`, range: untilNow(custom, now), isLive: custom.to + SETTLE_MS > now }
  );
}

/** The times to show; null while they are not known. Without a range in the URL, those that have data. */
export function useTimeRange(): TimeRange | null {
  const { name, custom } = useRange();
  const zone = useZone();
  const start = useDefaultStart(name === "auto");
  const [now, minute] = [useSteppedNow(), useSteppedNow(60_000)];
  if (now === null || minute === null) return custom;
  if (start === undefined && name === "auto") return null;
  const until = (end: number): TimeRange => {
    if (custom !== null) return untilNow(custom, end);
    if (name !== "auto") return rangeOf(name ?? "1h", end, zone);
    return start == null || start >= end ? rangeOf("1h", end, zone) : { from: start, to: end };
  };
  // Each step reads the whole range again, so a long range advances once a minute.
  return until(now - until(now).from > 30 * 60_000 ? minute : now);
}
