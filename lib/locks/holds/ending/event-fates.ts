// Accounts for every hold that a restart or failover touched. Times are monotonic milliseconds.

import { type EventHold, type HoldRecord, maySeeLock, resourceIdOf, TIMING_ERROR_MS } from "@/lib/contract";
import { isNamedLikeData } from "@/lib/masters/layouts";
import type { ServerDisruption } from "../../observe/servers/server-disruption";
import { addHolds, type EventAccount, removeHold } from "../../observe/servers/server-events";
import { isHeld } from "../observation";
import type { HoldEntry, HoldTable } from "../records/hold-table";
import { type HoldState, isLasting } from "../state";
import type { AwaitedReclaims } from "./reclaims";

/** For this long after an event, all holds are searched at each update, since its node is still being read. */
const SEARCH_FOR_MS = 20_000;
const UPDATE_EVERY_MS = 1000;
/** A search of more holds than this is repeated less often. */
const SEARCHED_PER_SECOND = 20_000;
/** After the search, late reports and successors are awaited at this interval, up to `FOLLOW_MS_MAX`. */
const FOLLOW_EVERY_MS = 5000;
const FOLLOW_MS_MIN = 2 * 60_000;
const FOLLOW_MS_MAX = 24 * 3_600_000;
/** The most holds of one event that are followed. The fates of the others are final after the search. */
const FOLLOWED_MAX = 2000;
/** A key that expires this soon after its node has stopped may do so before the outage is noticed. */
const UNNOTICED_MS = 1000;

type Fate = NonNullable<EventHold["fate"]>;

/** The holds that one event touched. A fate is null while it is open. */
interface Account {
  readonly fates: Map<HoldEntry, Fate | null>;
  /** The holds that are no longer followed. */
  final: EventAccount;
  /** Its disruptions, one for each node. */
  disruptions: readonly ServerDisruption[];
  searchUntil: number;
  followUntil: number;
  dueAt: number;
}

export class EventFates {
  readonly #table: HoldTable;
  readonly #reclaims: AwaitedReclaims;
  readonly #accounts = new Map<string, Account>();
  /** The results of `#findSuccessorMs`, since the table keeps only the latest holds of a busy lock. */
  readonly #successors = new WeakMap<HoldEntry, number>();
  readonly #finalFates = new WeakMap<HoldEntry, { readonly account: Account; readonly fate: Fate }>();
  /** The events that are no longer followed. */
  #closed = new Set<string>();

  constructor(table: HoldTable, reclaims: AwaitedReclaims) {
    this.#table = table;
    this.#reclaims = reclaims;
  }

  /** Adds a lost hold that was found after the search, such as one that only the former primary had. */
  noteLost(entry: HoldEntry): void {
    const id = entry.hold.record.loss?.event ?? "";
    const account = this.#accounts.get(id);
    if (account === undefined || account.fates.has(entry)) return;
    const final = this.#finalFates.get(entry);
    if (final?.account === account) account.final = removeHold(account.final, entry.hold.record, final.fate);
    this.#finalFates.delete(entry);
    account.fates.set(entry, null);
  }

  isFollowed(event: string): boolean {
    return this.#accounts.has(event);
  }

  /** @returns the holds of each event that is due, by its ID */
  *update(disruptions: readonly ServerDisruption[], now: number): Iterable<readonly [string, EventAccount]> {
    const replacements = disruptions.filter(({ kind, event }) => event && (kind === "restart" || kind === "failover"));
    const byEvent = Map.groupBy(replacements, ({ event }) => event ?? "");
    this.#closed = this.#closed.intersection(byEvent);
    for (const [id, own] of byEvent) {
      if (this.#closed.has(id)) continue;
      const account = this.#accounts.getOrInsertComputed(id, createAccount);
      if (own.length > account.disruptions.length) account.searchUntil = now + SEARCH_FOR_MS;
      account.disruptions = own;
    }
    for (const [id, account] of this.#accounts) {
      if (now < account.dueAt) continue;
      const isSearching = now < account.searchUntil;
      if (isSearching) this.#search(account);
      const searchEveryMs = UPDATE_EVERY_MS * Math.max(1, account.fates.size / SEARCHED_PER_SECOND);
      account.dueAt = now + (isSearching ? searchEveryMs : FOLLOW_EVERY_MS);
      yield [id, this.#settle(account, isSearching)];
      if (now < Math.max(account.searchUntil + FOLLOW_MS_MIN, account.followUntil)) continue;
      this.#accounts.delete(id);
      this.#closed.add(id);
    }
  }

  #search(account: Account): void {
    const { fates, disruptions } = account;
    for (const entry of this.#table.listAll()) {
      const { hold } = entry;
      if (hold.record.kind !== "hold" || fates.has(entry) || !mayBeRecorded(hold)) continue;
      if (this.#finalFates.get(entry)?.account === account) continue;
      if (disruptions.some((each) => wasOpen(hold, each))) fates.set(entry, null);
      else if (disruptions.some(({ from }) => hold.record.firstSeenAt >= from)) {
        const earlier = this.#table.listPast(hold.record.resource).map((each) => each.hold);
        if (hasComeBack(hold, earlier)) fates.set(entry, "back");
      }
    }
  }

  #settle(account: Account, isSearching: boolean): EventAccount {
    const { fates, disruptions, searchUntil } = account;
    const followed: EventHold[] = [];
    const final: EventHold[] = [];
    account.followUntil = 0;
    for (const [entry, known] of fates) {
      const { record } = entry.hold;
      const { resource, fingerprint } = record;
      const fate = this.#reclaims.has(resource) ? known : decideFate(entry.hold, disruptions, known);
      fates.set(entry, fate);
      if (fate === null) continue;
      const followedAfterMs = fate === "lost" || fate === "gone" ? this.#findSuccessorMs(entry) : undefined;
      const isHarmed = fate === "lost" || fate === "gone";
      const isFinal = !isSearching && (!isHarmed || followed.length >= FOLLOWED_MAX);
      (isFinal ? final : followed).push({ id: resourceIdOf(resource), resource, fingerprint, fate, followedAfterMs });
      if (isFinal) {
        fates.delete(entry);
        this.#finalFates.set(entry, { account, fate });
      } else if (isHarmed && followedAfterMs === undefined) {
        const until = Math.min(record.expiresAt ?? Number.POSITIVE_INFINITY, searchUntil + FOLLOW_MS_MAX);
        account.followUntil = Math.max(account.followUntil, until + FOLLOW_EVERY_MS);
      }
    }
    account.final = addHolds(account.final, final);
    return addHolds(account.final, followed);
  }

  /** The time from the end of a hold to the next holder, if that came within its TTL. */
  #findSuccessorMs(entry: HoldEntry): number | undefined {
    const { resource, fingerprint, startedAt, endedAt, seenAt, expiresAt } = entry.hold.record;
    if (this.#successors.has(entry)) return this.#successors.get(entry);
    const holds = this.#table.list(resource).map(({ hold }) => hold);
    // A token that was seen before has only come back. A constant value may be a new holder's.
    const isCopy = ({ record, namesHolder }: HoldState): boolean =>
      (namesHolder || record.fingerprint !== fingerprint) &&
      holds.some((each) => each.record.fingerprint === record.fingerprint && each.record.startedAt < record.startedAt);
    const next = holds.find(
      (each) =>
        each.record.kind === "hold" &&
        each.record.startedAt > startedAt &&
        each.record.startedAt < (expiresAt ?? Number.POSITIVE_INFINITY) &&
        !each.mayBeRefused &&
        !isCopy(each),
    );
    if (next) this.#successors.set(entry, Math.max(0, Math.round(next.record.startedAt - (endedAt ?? seenAt))));
    return this.#successors.get(entry);
  }
}

function createAccount(): Account {
  const final = { fates: { lost: 0, gone: 0, back: 0, kept: 0 }, holds: [] };
  return { fates: new Map(), final, disruptions: [], searchUntil: 0, followUntil: 0, dueAt: Number.NEGATIVE_INFINITY };
}

/** An unconfirmed key is recorded only if every reader may see its name, and that does not suggest data. */
function mayBeRecorded({ isConfirmed, record: { resource } }: HoldState): boolean {
  if (isConfirmed) return true;
  const isPublic = maySeeLock({ role: "viewer", patterns: [] }, { resource, certainty: "possible" });
  return isPublic && !isNamedLikeData(resource, undefined);
}

/** Whether the hold had a key on the node, and was not seen to end before the disruption. */
function wasOpen(hold: HoldState, { node, from, to, event, covers }: ServerDisruption): boolean {
  const { record, ending, keys, departures } = hold;
  if (record.loss?.event === event) return true;
  if (record.firstSeenAt > to || covers?.(record.resource) === false) return false;
  // Its TTL ran out while its nodes could not be read, so its keys are no longer known.
  if (!hold.isObserved) {
    const lateMs = (record.expiresAt ?? Number.NEGATIVE_INFINITY) - from;
    return record.seenAt >= from - TIMING_ERROR_MS || (lateMs >= 0 && lateMs < UNNOTICED_MS);
  }
  const departure = (ending?.departures ?? departures).find((each) => each.node === node);
  const hasKey = keys.some((each) => each.node === node && each.key?.fingerprint === record.fingerprint);
  // The end shows neither a key nor a departure on a node that is down.
  const hasUnreadKey = ending !== null && ending.departures.length + ending.kept.length < record.firstVotes;
  if (departure === undefined) return (hasKey || hasUnreadKey) && endOf(hold) >= from;
  return departure.at >= from || (record.mayBeLostBy !== null && (departure.foundAt ?? 0) >= from);
}

function endOf(hold: HoldState): number {
  return isLasting(hold) ? Number.POSITIVE_INFINITY : (hold.ending?.noticedAt ?? hold.record.seenAt);
}

/** Whether a hold is only the key of one that had ended, which a replica or a snapshot has brought back. */
export function hasComeBack({ record, keys }: HoldState, earlier: readonly HoldState[]): boolean {
  const hasToken = keys.some(({ key }) => key?.fingerprint === record.fingerprint && key.valueKind === "token");
  const isOriginal = ({ fingerprint, end, firstSeenAt, expiresAt }: HoldRecord): boolean =>
    fingerprint === record.fingerprint &&
    firstSeenAt < record.firstSeenAt &&
    (end === "released" || end === "force_expired") &&
    (record.expiresAt ?? 0) <= (expiresAt ?? 0) + TIMING_ERROR_MS;
  return hasToken && !record.isStartExact && earlier.some((each) => isOriginal(each.record));
}

/** Whether the hold ended at an earlier expiry that the node had after the disruption. */
function hasLostRenewal({ record, ending }: HoldState, { node, from, to }: ServerDisruption): boolean {
  const key = ending?.departures.find((each) => each.node === node);
  return record.mayBeLostBy !== null && key?.shortenedTo != null && key.datedAt <= to && key.readAt >= from;
}

/** @param known a hold that was seen afterward stays kept, unless the event turns out to have shortened its TTL */
function decideFate(hold: HoldState, disruptions: readonly ServerDisruption[], known: Fate | null): Fate | null {
  const { record, claims, finishedAt, ending, keys, quorum } = hold;
  const isLoss = disruptions.some(({ event }) => event === record.loss?.event);
  const mayBeKept = !isLoss && !disruptions.some((each) => hasLostRenewal(hold, each));
  if (known === "back" || (known === "kept" && mayBeKept)) return known;
  if (isLasting(hold)) {
    const isRead = ({ node, to }: ServerDisruption): boolean =>
      keys.some((each) => each.node === node && each.silent === null && (each.key?.sentAt ?? to + 1) > to);
    return isHeld(hold.verdict) && disruptions.every(isRead) ? "kept" : null;
  }
  const wasRead = ({ node, to }: ServerDisruption): boolean =>
    ending?.departures.some((each) => each.node === node && each.readAt > to) === true;
  const elsewhere = ending?.departures.filter((key) => disruptions.every(({ node }) => node !== key.node)) ?? [];
  if (mayBeKept && (disruptions.every(wasRead) || elsewhere.length >= quorum)) return "kept";
  // Unless the loss is proven, the key may have survived until a release that came before the node was read.
  const goneAt = isLoss ? Math.min(...disruptions.map(({ to }) => to)) : endOf(hold);
  const mayBeTaken = isLoss || record.mayBeLostBy !== null;
  const wasReliedOn = claims > 0 || (finishedAt ?? goneAt) > goneAt + TIMING_ERROR_MS;
  return mayBeTaken && record.client !== null && wasReliedOn ? "lost" : "gone";
}
