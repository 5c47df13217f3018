// Assigns the commands that have no token of their own, such as DEL or a script with a constant, to holds. Of several
// readings it takes the harmless one, and notes the doubt, so that an overlap that remains is proven.

import { compareHolders, listRandomIds } from "../effect/same-holder";
import type { JoinedHold, JudgedRound } from "./outcomes";
import { listDone, measureSpreadMs } from "./rounds";
import { compareSenders, findFirst } from "./senders";
import { INFERRED, type TimedKey } from "./timeline";

/** A clean-up follows its failed attempt within this time, plus a round trip. */
const CLEAN_UP_MS = 100;
/** The unreleased holds and the failed attempts that are remembered. */
const KEPT_MAX = 32;

export class OpenHolds {
  /** The holds without a certain release, oldest first. */
  #holds: JoinedHold[] = [];
  /** The failed attempts that no clean-up has followed. */
  #failures: JudgedRound[] = [];
  /** The writes that seemed to continue a hold, and may have begun another. */
  readonly #rewrites: JudgedRound[] = [];
  readonly #errorMs: number;

  constructor(errorMs: number) {
    this.#errorMs = errorMs;
  }

  add(hold: JoinedHold): void {
    for (const each of this.#holds) each.isFollowed ||= hold.sender !== undefined && mayBeOf(hold.sender, each);
    this.#holds = [...this.#holds.filter((each) => !each.isReleased || isRevocable(each)).slice(-KEPT_MAX), hold];
  }

  noteFailure(attempt: JudgedRound): void {
    if (this.#failures.push(attempt) > KEPT_MAX) this.#failures.shift();
  }

  listWith(key: TimedKey | undefined): JoinedHold[] {
    return this.#holds.filter(({ keys, isReleased }) => !isReleased && key !== undefined && keys.includes(key));
  }

  /** The hold that a release, an extension or a read without a token is meant for. It may set the round's `doubt`. */
  assign(round: JudgedRound): JoinedHold | "clean_up" | undefined {
    const touched = [...round.commands.values()].flatMap(({ key }) => this.listWith(key));
    const own = this.#holds.filter((hold) => !hold.isReleased && mayBeOf(round, hold));
    const live = own.findLast((hold) => touched.includes(hold));
    const { isChecked, isByWorkers, values } = findFirst(round);
    const [current] = touched.slice(-1);
    if (isByWorkers && current !== undefined) return live ?? this.#suspect(round, current);
    const failure = round.kind === "extension" ? undefined : this.#findFailure(round);
    if (failure !== undefined) {
      if (round.kind === "release") this.#failures.splice(this.#failures.indexOf(failure), 1);
      if (live === undefined || live.validUntil < round.at || deletesKeyOf(round, failure)) return "clean_up";
      // If it was a clean-up after all, the release that is still to come must not count for an earlier hold.
      this.#holds = this.#holds.filter((hold) => hold === live || !own.includes(hold));
      if (compareSenders(round, live.sender ?? round) === "same") round.doubt = "unproven";
    }
    const isCompared = isChecked && current?.isUnique === true && (!current.isBlind || values.length > 0);
    if (live !== undefined) {
      const isSure = isCompared || compareSenders(round, live.sender ?? round) === "same";
      if (!isSure) round.doubt = "unnamed";
      // It may be a clean-up, and must then not prove an overlap with a later hold.
      const mayBeCleanUp = failure !== undefined || (round.kind === "release" && mayFollowRefusal(round, live));
      if ((mayBeCleanUp && live !== this.#holds.at(-1)) || live !== own.at(-1) || followsRefusingRead(round, live))
        round.doubt = "unproven";
      return isSure ? live : this.#suspect(round, live, own);
    }
    if (isCompared && values[0] === current?.value) return current;
    const earlier = own.at(-1);
    const reopened = round.kind === "release" ? this.#reopen(round, earlier) : undefined;
    if (reopened !== undefined) return reopened;
    if (earlier !== undefined) {
      const mayBeCleanUp = mayFollowRefusal(round, earlier);
      // An attempt that seemed to fail, or to continue another hold, may have counted as a hold for its client.
      const hasLaterKeys = [...this.#failures, ...this.#rewrites.filter(({ hold }) => hold !== earlier)].some(
        (each) => each.at > earlier.from && listDone(each).length > 0 && compareSenders(round, each) !== "other",
      );
      const mayBePool = earlier.mayBeReleased && listDone(round).length === round.commands.size;
      const isGuessed = round.kind === "read" || mayBeOfLater(round, earlier);
      if (isGuessed || hasLaterKeys || (round.kind === "release" && (mayBeCleanUp || mayBePool)))
        round.doubt = "unproven";
      return earlier;
    }
    const reachesMost = 2 * round.commands.size > (current?.keys.length ?? 0);
    if (current !== undefined && ((current.sender === undefined && reachesMost) || isCompared)) return current;
    round.doubt = "unproven";
    if (current !== undefined) this.#suspect(round, current);
    return this.#holds.find((hold) => hold.sender === undefined && !hold.isReleased && hold.validUntil < round.at);
  }

  /** The hold that a write without NX continues, as a heartbeat does; undefined if it begins another. */
  findContinued(round: JudgedRound, replaced: JoinedHold | undefined): JoinedHold | undefined {
    if (replaced === undefined) return undefined;
    const { values, connectionName } = findFirst(round);
    const senders = compareSenders(round, replaced.sender ?? round);
    const holders = compareHolders(replaced.value, values[0]);
    const hasRandomId = listRandomIds(values[0] ?? "").length > 0;
    if (holders === "same" && hasRandomId) return replaced;
    // Behind several proxies, one client has several hosts.
    const mayBeProxied = connectionName === null && !replaced.isBlind && holders !== "different";
    const isOwn = senders !== "other" && (holders === "same" || replaced.value === values[0]);
    if (!isOwn && !mayBeProxied) return undefined;
    round.doubt = "unproven";
    if (this.#rewrites.push(round) > KEPT_MAX) this.#rewrites.shift();
    return replaced;
  }

  /** The failed attempt after which this release comes as promptly as a clean-up would. */
  #findFailure(round: JudgedRound): JudgedRound | undefined {
    const prompt = this.#failures.filter(
      (each) => isPromptlyAfter(round, each, this.#errorMs) && compareSenders(round, each) !== "other",
    );
    return prompt.find((each) => deletesKeyOf(round, each)) ?? prompt[0];
  }

  /**
   * A release that finds no hold of its sender shows that an earlier, doubtful one was another process's. That one
   * then belongs to the expired hold that it was suspected of, or to none.
   */
  #reopen(round: JudgedRound, earlier: JoinedHold | undefined): JoinedHold | undefined {
    const hold = this.#holds.findLast((each) => each.isReleased && mayBeOf(round, each));
    const release = hold?.uses.at(-1);
    if (hold?.sender === undefined || release?.doubt !== "unnamed" || mayFollowRefusal(round, hold)) return undefined;
    if (compareSenders(round, hold.sender) !== "same" || (earlier && earlier.suspect !== release)) return undefined;
    // On other nodes, it may be the same release, arriving late.
    if (![...round.commands.keys()].some((node) => release.commands.has(node))) return undefined;
    revokeRelease(hold, earlier);
    return hold;
  }

  /** If the hold before this one has expired, the round may be its late release. */
  #suspect(round: JudgedRound, hold: JoinedHold, candidates = this.#holds): JoinedHold {
    const before = this.#holds[this.#holds.indexOf(hold) - 1];
    const hasExpired = before !== undefined && !before.isReleased && before.validUntil < round.at && !before.lostTo;
    if (hasExpired && round.kind === "release" && candidates.includes(before)) before.suspect ??= round;
    return hold;
  }
}

export function isPromptlyAfter(round: JudgedRound, attempt: JudgedRound, errorMs: number): boolean {
  return round.at - attempt.at <= measureSpreadMs(attempt) + CLEAN_UP_MS + errorMs;
}

/** A client that acquires with GET and SET may have been refused by that GET, and now clean up. */
export function followsRefusingRead(round: JudgedRound, hold: JoinedHold): boolean {
  // Before a DEL that finds a key, the GET may have been the release's own comparison.
  const isCompared = findFirst(round).script === null && listDone(round).length > 0;
  return round.kind === "release" && mayFollowRefusal(round, hold) && !isCompared;
}

/** Whether a GET came first, and the hold's client acquires with one. A hold from before the trace may have. */
function mayFollowRefusal(round: JudgedRound, { isBlind, from }: JoinedHold): boolean {
  return (isBlind || !Number.isFinite(from)) && findFirst(round).followsRead;
}

/** Whether a hold's release may turn out to be another process's. Anyone may have deleted a key from before the trace. */
export function isRevocable({ isReleased, uses, sender }: JoinedHold): boolean {
  const release = isReleased ? uses.at(-1) : undefined;
  return (
    release !== undefined &&
    (release.doubt === "unnamed" || (release === sender && findFirst(release).isTokenless === true))
  );
}

/** Turns a hold's release into a deletion by another process. @param owner the hold that it was meant for */
export function revokeRelease(hold: JoinedHold, owner: JoinedHold | undefined): void {
  const release = hold.uses.pop() as JudgedRound;
  Object.assign(hold, { isReleased: false, lostTo: hold.lostTo ?? release });
  if (hold.sender === release) hold.sender = undefined;
  Object.assign(release, { hold: owner, victims: [hold] });
  if (owner === undefined) return;
  if (mayBeOfLater(release, owner)) release.doubt = "unproven";
  owner.uses.push(release);
  owner.lapse ??= { at: owner.validUntil, use: release };
  Object.assign(owner, { isReleased: true, usedAt: release.at, suspect: undefined });
}

function mayBeOf(round: JudgedRound, { sender, value, token }: JoinedHold): boolean {
  const [sent] = findFirst(round).values;
  const fits = sent === undefined || findFirst(round).script === null || !token.startsWith(INFERRED) || sent === value;
  return sender !== undefined && fits && compareSenders(round, sender) !== "other";
}

/** Only a hold's own connection or name tells its late command from one for its host's next hold. */
function mayBeOfLater(round: JudgedRound, { isFollowed = false, sender }: JoinedHold): boolean {
  return isFollowed && compareSenders(round, sender ?? round) !== "same";
}

function deletesKeyOf(round: JudgedRound, attempt: JudgedRound): boolean {
  return listDone(attempt).some(({ node, key }) => round.commands.get(node)?.key === key);
}
