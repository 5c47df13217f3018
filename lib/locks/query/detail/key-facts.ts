// Words the six facts that a lock's page, the API and `why` give about every key, even a healthy one: its value, how
// long it is held, its renewals, its holder, its waiters and its previous hold. Each `describe…` function tries its
// sources in order, and the first that applies gives the text.
//
// In `LockFacts`, `holder` is set only for a client that reports itself. `isSampled` means that the key is not listed,
// and is only read at intervals. `now` and the times in its `hold` are monotonic; `readAt` is Unix time.

import {
  atLeast,
  capitalize,
  countOf,
  describeClient,
  describeHoldEnd,
  escapeInvisible,
  formatDuration,
  type HolderConnection,
  isReleaseUnconfirmed,
  type KeyFact,
  type KeyFacts,
  type LockDetail,
  nameLibrary,
} from "@/lib/contract";
import { hasLockWord, isRandomTokenLayout } from "@/lib/masters/layouts";
import { findDataSign } from "../../diagnose/assess/data-signs";
import { isHeld, type LockFacts, measureValueAgeMs, wasTraced } from "../../diagnose/assess/facts";
import { hasKnownRenewalInterval, isRenewedByHolder } from "../../diagnose/assess/holder-state";
import { findBaseline } from "../../diagnose/assess/limits";
import { measureStatedAgeMs } from "../../diagnose/assess/stated-age";
import { hasComeBack } from "../../holds/ending/event-fates";

/**
 * The fields of the detail that are already limited to what the reader may see. Take names and addresses only from
 * these, never from `LockFacts`.
 */
type Visible = Pick<LockDetail, "holder" | "waiters" | "refusals" | "trace" | "sharers" | "looksLikeData">;

const ADDRESSES_MAX = 3;
const COLLECTIONS: Readonly<Record<string, readonly [name: string, element: string]>> = {
  hash: ["hash", "field"],
  set: ["set", "member"],
  zset: ["sorted set", "member"],
  list: ["list", "item"],
};
const STRINGS = { json: "JSON", number: "A number", long: "A string over 1 KB" } as const;

const known = (text: string, tile?: Omit<KeyFact, "text" | "isKnown">): KeyFact => ({ text, isKnown: true, ...tile });
const unknown = (reason?: string): KeyFact => ({ text: reason ? `Unknown: ${reason}` : "Unknown", isKnown: false });

const HIDDEN = unknown("hidden from your role");
export const HIDDEN_FACTS: KeyFacts = {
  value: HIDDEN,
  held: HIDDEN,
  renewed: HIDDEN,
  holder: HIDDEN,
  waiting: HIDDEN,
  previousHold: HIDDEN,
};

export function describeKeyFacts(facts: LockFacts, visible: Visible): KeyFacts {
  const withoutHolder = describeMissingHolder(facts);
  return {
    value: describeValue(facts),
    held: withoutHolder?.held ?? describeAge(facts),
    renewed: withoutHolder?.renewed ?? describeRenewals(facts),
    holder: withoutHolder?.holder ?? describeHolder(facts, visible),
    waiting: describeWaiting(facts, visible),
    previousHold: qualifyPreviousHold(describePreviousHold(facts), facts),
  };
}

/** Three of the facts for a lock that has no known holder; null if a client holds the key, or the key holds data. */
function describeMissingHolder(facts: LockFacts): Record<"held" | "holder" | "renewed", KeyFact> | null {
  const { verdict, isRevoked, key } = facts;
  if (isRevoked) return { held: known("No: an operator revoked it"), holder: known("Revoked"), renewed: known("No") };
  if (verdict.kind === "free") return { held: known("No"), holder: known("None on the nodes"), renewed: known("No") };
  if (isHeld(facts)) return null;
  if (verdict.kind === "possibly_held")
    return { held: describeDoubtfulAge(facts), holder: unknown(), renewed: unknown() };
  // A key without a fingerprint has no token that could have a quorum, so the texts below would mislead.
  if (key?.fingerprint === null) return null;
  return { held: known("Not on a quorum"), holder: known("None: no token has a quorum"), renewed: unknown() };
}

/** The age of a hold that may have ended on nodes that cannot be read. */
function describeDoubtfulAge(facts: LockFacts): KeyFact {
  if (facts.awaitsReclaim) return unknown("its holder may still reclaim it");
  const age = describeAge(facts);
  // Keys that were read without a quorum have an age, but it is not that of a hold.
  const { kind, firstVerdict } = facts.holds.at(-1)?.record ?? {};
  if (!age.isKnown || (kind === "keys" && firstVerdict !== "possibly_held"))
    return unknown("too few nodes can be read");
  return {
    ...age,
    text: `${age.text}. Too few nodes can be read to confirm that it is still held`,
    caption: age.caption ? `if still held; ${age.caption}` : "if still held",
  };
}

function describeValue(facts: LockFacts): KeyFact {
  const { key, layout, verdict, isRevoked, certainty } = facts;
  if (key === null) return verdict.kind === "free" ? known("No key") : unknown();
  if (isRevoked) return known("The marker of a revoke");
  const { type, valueShape, valueKind } = key;
  const name = facts.holder === null && findDataSign(facts) === null ? nameLibrary(layout) : null;
  const isGuess = certainty === "possible" || isRandomTokenLayout(layout?.id ?? "");
  const library = name !== null ? `, ${isGuess ? "like that of" : "in the format of"} ${name}` : "";
  if (typeof valueShape === "string") return known(STRINGS[valueShape] + library);
  if (type === "string") return known((valueKind === "token" ? "A token" : "A short string") + library);
  const collection = COLLECTIONS[type];
  if (collection === undefined) return known(`A key of type ${type}`);
  if (typeof valueShape === "object")
    return known(`A ${collection[0]} with ${countOf(valueShape.tooLargeSize, collection[1])}, too large to read`);
  const size = valueShape === undefined ? "" : ` with ${countOf(valueShape, collection[1])}`;
  return known(`A ${collection[0]}${size}${library}`);
}

/**
 * How long the key has been held: as its client reports, else as a time in its value states, else as observed. An
 * observed age is qualified if the hold's start was missed, or if it may be several holds.
 */
function describeAge(facts: LockFacts): KeyFact {
  const { hold, holder, isSampled, now } = facts;
  const normal = describeNormalAge(facts);
  const caption = normal.slice(", ".length);
  const current = facts.holds.at(-1);
  if (current !== undefined && hasComeBack(current, facts.holds))
    return known("Its hold had ended, and the key came back, as from a replica or a snapshot", {
      caption: "came back",
    });
  if (holder?.heldMs != null)
    return known(formatTime(holder.heldMs) + normal, { durationMs: Math.floor(holder.heldMs), caption });
  const statedMs = measureStatedAgeMs(facts);
  if (statedMs !== null)
    return known(`About ${formatTime(statedMs)}, according to its value${normal}`, {
      durationMs: Math.floor(statedMs),
      precision: "estimate",
      caption,
    });
  if (hold.firstSeenAt === null) return unknown(`its start was not observed${normal}`);
  const durationMs = Math.floor(measureValueAgeMs(facts) ?? now - hold.firstSeenAt);
  const age = formatTime(durationMs);
  const lowerBound = { durationMs, precision: "lower_bound", caption } as const;
  if (facts.hasReturned) return known(`At least ${age}: its token was taken away, and written again`, lowerBound);
  if (isSampled)
    return known(`Present at every reading for ${age}; its start was not observed`, {
      ...lowerBound,
      caption: "present at every reading",
    });
  // The key was overwritten, and has not been seen free since `occupiedSince`. `maybeRetakenAt` is the last write that
  // may have been a release and an acquire of the same value.
  if (hold.occupiedSince !== undefined) {
    const written = formatTime(now - (hold.maybeRetakenAt ?? hold.firstSeenAt));
    const occupied = formatTime(now - hold.occupiedSince);
    // Only a rule's limit is shown: the baseline may measure the times between these writes, instead of whole holds.
    const limit = hold.expected === undefined ? "" : normal;
    return known(`Written ${written} ago, and not seen free for ${occupied}${limit}: one long hold, or many in a row`, {
      durationMs: Math.round(now - hold.occupiedSince),
      caption: "one hold, or many in a row",
    });
  }
  if (hold.isStartExact) return known(age + normal, { durationMs, caption });
  return known(`At least ${age}${normal}: its start was not observed`, lowerBound);
}

function describeNormalAge({ hold }: LockFacts): string {
  if (hold.expected !== undefined) return `, expected at most ${formatDuration(hold.expected.holdMs)}`;
  const baseline = findBaseline(hold);
  if (baseline === null) return "";
  return `, normally ${baseline.longestMs < 1000 ? "under a second" : `up to ${formatDuration(baseline.longestMs)}`}`;
}

/**
 * When the key was last renewed, and at which interval. The text says "TTL reset" where the new TTL may come from
 * someone other than the holder. `rhythm` has the timing of the renewals, and `lateAt` is when the next one is overdue.
 * `unreadMs` is deducted from `now` because a renewal in that time may not have been read yet.
 */
function describeRenewals(facts: LockFacts): KeyFact {
  const { hold, verdict, now, refusals, unreadMs } = facts;
  if (verdict.noExpiry) return known("No TTL");
  if (facts.isInOutage) return unknown("too few nodes accept writes");
  if (refusals?.extendsTtl) return known("TTL reset by the clients that are refused");
  if (hold.firstSeenAt === null)
    return unknown("one reading cannot tell. Ask again, and see whether the TTL has risen");
  if (hold.isRenewalUndated) return known(`${isRenewedByHolder(facts) ? "Yes," : "TTL reset"} at an unknown time`);
  const lastAt = hold.lastRenewedAt ?? hold.maybeRetakenAt;
  if (lastAt === undefined) {
    if (hold.occupiedSince !== undefined)
      return known(`Its value was replaced ${formatTime(now - hold.firstSeenAt)} ago`);
    if (hold.renewals > 0) return known("TTL reset at an unknown time");
    const doubt = findDataSign(facts) === null ? "; healthy holders may renew rarely or never" : "";
    return known(`Not in the ${formatTime(now - unreadMs - hold.firstSeenAt)} observed${doubt}`);
  }
  const last = `${isRenewedByHolder(facts) && !hold.resets ? "" : "TTL reset "}${formatTime(now - lastAt)} ago`;
  const timing = hold.rhythm ?? hold.resets;
  if (timing?.everyMs == null || !hasKnownRenewalInterval(facts)) return known(last);
  const { everyMs, lateAt } = timing;
  const every = formatDuration(everyMs < 2000 ? Math.round(everyMs / 100) * 100 : Math.round(everyMs / 1000) * 1000);
  return known(`${last}, ${now - unreadMs >= lateAt ? "until then" : "about"} every ${every}`);
}

/**
 * Who holds the key. In this order: a client that reports itself, an operator, the holders of a shared lock
 * (`sharers`), the holder's connection, and the addresses that the last trace saw holding it. The `name` that the key's
 * value gives is put before the last two, or stands alone.
 */
function describeHolder(facts: LockFacts, { holder, trace, sharers = [], looksLikeData }: Visible): KeyFact {
  if (looksLikeData)
    return unknown(findDataSign(facts) === "members" ? "its members may be holders" : "it looks like data");
  if (holder?.client) {
    const { status } = holder.client;
    return known(
      `${escapeInvisible(describeClient(holder.client))}, ${status === "unknown" ? "state unknown" : status}`,
    );
  }
  if (facts.isManual) return known("An operator, in the console");
  if (facts.owners !== undefined) return unknown("its keys may belong to several clients");
  if (sharers.length > 0) return known(countOf(sharers.length, "client"));
  // A random value can match a token's format by chance.
  const mayBeChance = facts.certainty === "possible" && facts.key?.valueKind === "token";
  const name = mayBeChance || holder?.shortLabel === null ? null : (holder?.shortLabel ?? holder?.label ?? null);
  const withName = (text: string): KeyFact => known(name === null ? capitalize(text) : `${name}; ${text}`);
  const traced = (trace?.clients ?? []).filter(({ role }) => role === "holder").slice(0, ADDRESSES_MAX);
  // If the trace saw several holder addresses, they are shown instead of the one connection, unless that has closed.
  if (holder?.connection && (traced.length < 2 || holder.connection.status === "closed"))
    return withName(describeConnection(holder.connection, facts.readAt));
  if (trace && traced.length > 0) {
    const addresses = traced.map(({ address }) => address).join(" and ");
    return withName(`seen at ${addresses} in a trace ${formatTime(facts.readAt - trace.at)} ago`);
  }
  if (name !== null) return withName("whether it still runs is unknown");
  // The trace is given as the reason only if addresses could be shown. `clients` is null for a trace from the audit
  // log, which stores none.
  return unknown(
    wasTraced(facts) && trace?.steps.length === 0 && facts.trace?.clients !== null && facts.showsAddresses
      ? "the last trace saw none"
      : "",
  );
}

/** @param now Unix time in milliseconds */
export function describeConnection(connection: HolderConnection, now: number): string {
  const { address, name, library, status, closedAt, note } = connection;
  const names = escapeInvisible([name, library].filter(Boolean).join(", "));
  const who = address === null ? "address shown to operators" : `${address}${names && ` (${names})`}`;
  const states = {
    open: "connection open",
    closed: closedAt === null ? "disconnected" : `disconnected ${formatTime(now - closedAt)} ago`,
    unknown: "connection state unknown",
  };
  return `${who}, ${states[status]}${note === undefined ? "" : `: ${note}`}`;
}

/**
 * How many clients wait. `waiting` has those that were seen to wait behind this holder, with a duration. `waiters` is
 * the current count, which is ignored if it is only an upper bound (`atMost`). `refusals` are failed attempts in a
 * trace, whose clients may have given up.
 */
function describeWaiting({ waiting, key }: LockFacts, { waiters, refusals, looksLikeData }: Visible): KeyFact {
  const count = Math.max(waiters.atMost ? 0 : (waiters.count ?? 0), waiting?.count ?? 0);
  const hosts = refusals?.hosts.length ? `, from ${refusals.hosts.join(", ")}` : "";
  const note = waiters.note.replace(/^Waiters unknown: |\.$/g, "");
  const number = count.toLocaleString("en-US");
  if (waiting?.count)
    return known(`${number}${hosts}; clients have been waiting for ${atLeast(formatTime(waiting.longestMs))}`);
  if (count > 0) return known(`${number}. ${note}`);
  if (refusals?.count)
    return unknown(`clients were refused at least ${countOf(refusals.count, "time")} during this hold`);
  if (waiters.count === 0) return known("None seen");
  return unknown(
    looksLikeData || key === null ? "" : note.replace(/^[A-Z](?=[a-z]* )/, (letter) => letter.toLowerCase()),
  );
}

/**
 * A key that only its value suggests to be a lock is listed, and so recorded, only while that value looks random. Some
 * short tokens do not.
 */
function qualifyPreviousHold(fact: KeyFact, { resource, certainty, confirmedBy }: LockFacts): KeyFact {
  const mayLackHolds = !hasLockWord(resource) && (certainty !== "confirmed" || confirmedBy === "cycles");
  if (!fact.isKnown || !mayLackHolds) return fact;
  const caption = fact.caption && `last recorded hold, ${fact.caption}`;
  return { ...fact, text: `${fact.text} (last recorded hold)`, ...(caption && { caption }) };
}

function describePreviousHold({ recentHolds, readAt, isSampled }: LockFacts): KeyFact {
  const ended = recentHolds?.filter(({ kind, end }) => kind === "hold" && end !== null) ?? [];
  const hold = ended.at(-1);
  if (hold === undefined) return unknown("none is on record");
  const endedAt = hold.endedAt ?? hold.seenAt;
  const ago = `${formatTime(readAt - endedAt)} ago`;
  if (hold.overwrite !== null) return unknown(`the key was ${hold.overwrite} ${ago}, without being seen free`);
  if (hold.isEstimated) return known(`Inferred from changes of the key; it ended about ${ago}`);
  if (hold.end === "unknown") return unknown(`one was last seen ${ago}, but not how it ended`);
  if (isSampled) return known(`${hold.end === "expired" ? "Expired" : "Deleted or overwritten"} ${ago}`);
  const durationMs = Math.max(1, endedAt - hold.startedAt);
  const isLowerBound = !hold.isStartExact || hold.isTtlLowerBound === true;
  const length = atLeast(formatDuration(durationMs), isLowerBound);
  const precision = isLowerBound || ended.at(-2)?.overwrite ? "lower_bound" : undefined;
  // Such a hold ends when the server stops, which is earlier than the restart that other texts date.
  const seen = hold.lostBy === "restart" ? ", last seen" : "";
  const caption = describeHoldEnd(hold) + seen;
  const tile = { durationMs: Math.round(durationMs), precision, endedAt, caption } as const;
  const when = ended.at(-2)?.overwrite ? `${length} after its last write` : `after ${length}`;
  const end = `${capitalize(describeHoldEnd(hold))} ${when}${seen || ","} ${ago}`;
  if (isReleaseUnconfirmed(hold))
    return known(`${end}, or deleted or overwritten by another client`, { ...tile, caption: "ended" });
  if (hold.end !== "expired") return known(end, tile);
  return known(
    `${end}; ${hold.releasedAt === null ? "no release was seen" : "its holder has released it since"}`,
    tile,
  );
}

function formatTime(ms: number): string {
  return formatDuration(1000 * Math.floor(Math.max(0, ms) / 1000));
}
