// Check 2: a test of truth for each kind of situation, outcome and node result, and for each figure in them. A new kind
// without a row is a type error.

import { type LockDetail, listStatements, type SituationStatement } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import {
  hasTwin,
  isSpared,
  isTrulyOld,
  listConfirmed,
  listShownKeys,
  type Report,
  wasReached,
  wasWatched,
} from "./check-changes";
import type { Answer, Exchange } from "./requests";
import type { Score } from "./score";
import { isSameKey, type TrueKey } from "./truth";
import type { World } from "./world";

/** A stall of the console below this length is no gap. It can delay a reading by as much. */
const STALL_MS = 3000 + 1000;
/** An idle console reads a polled node at this interval. */
const POLL_MS = 5000;
const RECENT_RENEWAL_MS = 10_000;
const FIGURE_MS = 250;

interface Subject {
  readonly world: World;
  readonly score: Score;
  readonly exchange: Exchange;
  readonly answer: Answer;
  /** The keys with the targeted value: those that the answer changes, and all. */
  readonly shown: readonly TrueKey[];
  readonly all: readonly TrueKey[];
  readonly quorum: number;
}

/** Each returns what is false, or nothing. */
type Row<Claim> = (claim: Claim, subject: Subject) => string | false | undefined;

const SITUATIONS: Record<SituationStatement["kind"], Row<SituationStatement>> = {
  // It is worded as a doubt.
  may_be_data: () => false,
  no_quorum: (_, { world, exchange, quorum }) =>
    world.simulation.masters.filter(({ id }) => wasReached(world, exchange, id)).length >= quorum &&
    "a quorum can be reached",
  alive(statement, subject) {
    if (statement.renewedAt !== undefined) return checkRenewal(statement, subject);
    return findStop(subject) < subject.exchange.from - RECENT_RENEWAL_MS && "its process does not respond";
  },
  absent(_, subject) {
    const { world, exchange } = subject;
    const lastWriteAt = world.truth.listWrites(exchange.lock, exchange.body.fingerprint).at(-1)?.at ?? 0;
    const wasCutOff = [...world.truth.partitions, ...world.truth.gaps].some(
      ({ from, until }) => from < exchange.until && until > exchange.from - RECENT_RENEWAL_MS,
    );
    const isWorking = findStop(subject) > exchange.until && lastWriteAt > exchange.from - 1000;
    return isWorking && !wasCutOff && "it runs and renews";
  },
  possibly_active: checkRenewal,
  old_keys({ tone }, { world, score, exchange, shown, all }) {
    const later = shown.find((key) => !isTrulyOld(world, exchange.lock, key, exchange.from));
    if (later !== undefined && (wasWatched(world, later, exchange) || !hasTwin(world, exchange.lock, later)))
      return "it is a later hold's key";
    if (later !== undefined) return void score.count("excepted statement: same value and end, without a watch");
    const holds = ({ hold }: TrueKey) =>
      all.filter((key) => key.hold === hold).length >= quorumOf(world.history.nodeCount);
    return tone === "neutral" && shown.some(holds) && "called harmless, but it holds the lock";
  },
  unknown({ watchedSince }, { world, score, exchange, all }) {
    if (watchedSince === undefined) return;
    const since = toClock(world, watchedSince);
    if (!all.some(({ node }) => world.truth.wasVisible(node, since, exchange.until, STALL_MS)) || exchange.isDirect)
      return "watched across a gap";
    const [oldest] = all.toSorted((a, b) => a.createdAt - b.createdAt);
    if (oldest === undefined || oldest.createdAt <= since + 1000) return;
    const isTwin = !Number.isFinite(oldest.expiresAt) || hasTwin(world, exchange.lock, oldest);
    if (isTwin && !wasWatched(world, oldest, exchange))
      return void score.count("excepted statement: same value and end, without a watch");
    return "watched for longer than the hold has lasted";
  },
  successor({ isCertain }, { world, exchange, shown }) {
    const first = world.truth.removals.find(({ lock }) => lock === exchange.lock);
    if (first === undefined) return "there was no force-expire";
    return isCertain && shown.some(({ createdAt }) => createdAt < first.from - FIGURE_MS) && "it is not a new holder";
  },
};

const OUTCOMES: Record<Answer["outcome"], Row<Answer>> = {
  expired({ dryRun, nodes }, { world, exchange }) {
    const { lock, after, changed, body, from } = exchange;
    if (dryRun) return;
    if (changed.length === 0) return "nothing was deleted";
    const remaining = after.filter((key) => key.fingerprint === body.fingerprint && key.createdAt < from);
    if (!body.oldKeysOnly) return remaining.length > 0 && "a key remains";
    // A key that a restart has brought back is unknown to the console, until it reads it.
    const wasRestored = ({ node, createdAt }: TrueKey) =>
      world.truth.removals.some((each) => each.lock === lock && each.nodes.includes(node) && each.at >= createdAt);
    const isMissed = (key: TrueKey) =>
      changed.some(({ hold }) => hold === key.hold) &&
      listConfirmed(world, lock, key, from).some((each) => key.createdAt < each.from && !isSpared(world, each, key)) &&
      !wasRestored(key);
    const missed = remaining.filter(isMissed);
    const isRead = (key: TrueKey) => exchange.read.some(({ node }) => node === key.node);
    if (missed.some((key) => !isRead(key) && changed.some((each) => isSameKey(each, key)))) return "an old key remains";
    const isMentioned = (key: TrueKey) => nodes.some(({ node, isKept }) => node === key.node && isKept);
    return missed.some((key) => isRead(key) && !isMentioned(key)) && "a key of the hold stays, and is not mentioned";
  },
  revoked: ({ dryRun }, { exchange: { after, body, from }, quorum }) =>
    !dryRun &&
    after.filter((key) => key.fingerprint === body.fingerprint && key.createdAt < from).length >= quorum &&
    "the holder can still renew",
  partial({ dryRun, nodes }, { world, exchange }) {
    const { after, body, from, until, lock } = exchange;
    if (dryRun || nodes.some(({ result, isKept }) => result === "unreachable" || isKept)) return;
    if (!world.simulation.masters.every(({ id }) => wasReached(world, exchange, id))) return;
    const seemsOld = (key: TrueKey) =>
      isTrulyOld(world, lock, key, from) || (hasTwin(world, lock, key) && !wasWatched(world, key, exchange));
    const stays = (key: TrueKey) => key.fingerprint === body.fingerprint && (!body.oldKeysOnly || seemsOld(key));
    // A key on a node that was not selected can go after it was read, as by another operator's revoke.
    const mayGoUnseen = (key: TrueKey) => key.expiresAt <= until || body.nodes?.includes(key.node) === false;
    return !after.some(stays) && !exchange.before.some((key) => stays(key) && mayGoUnseen(key)) && "nothing remains";
  },
  none(_, { exchange }) {
    if (exchange.unanswered.length > 0) return "a change got no reply";
    return exchange.changed.length > 0 && "a key was changed";
  },
};

type NodeResult = Answer["nodes"][number];

const wasChanged: Row<NodeResult> = ({ node }, { exchange, answer }) =>
  !(answer.dryRun ? exchange.read : exchange.changed).some((key) => key.node === node) && "it has no such key";
const wasNotChanged: Row<NodeResult> = ({ node }, { exchange }) =>
  exchange.changed.some((key) => key.node === node) && "its key was changed";

const NODE_RESULTS: Record<NodeResult["result"], Row<NodeResult>> = {
  deleted: wasChanged,
  revoked: wasChanged,
  changed: wasNotChanged,
  gone: ({ node }, { exchange: { before, after, from } }) =>
    after.some((key) => key.node === node && key.createdAt < from && before.some((old) => isSameKey(key, old))) &&
    "it has a key",
  unreachable: ({ node }, { world, exchange }) => wasReached(world, exchange, node) && "it can be reached",
};

const FIGURES: Record<"freeFromMs" | "oldHolderMayActForMs", Row<number>> = {
  freeFromMs(ms, { world, exchange, answer, shown, quorum }) {
    const isDeleted = (key: TrueKey) => exchange.verb === "force-expire" && shown.some(({ node }) => node === key.node);
    const keys = exchange.after.filter((key) => !(answer.dryRun && isDeleted(key)));
    const { masters } = world.simulation;
    const ends = masters.map(({ id }) => keys.find(({ node }) => node === id)?.expiresAt ?? 0).sort((a, b) => a - b);
    return (ends[quorum - 1] ?? 0) > exchange.until + ms + FIGURE_MS && "it is free later";
  },
  oldHolderMayActForMs(ms, { exchange, shown, all, quorum }) {
    // Only the keys are checked: a holder whose keys were lost before the console saw them is unknown to it.
    const findEnd = ({ hold }: TrueKey) =>
      all.flatMap((key) => (key.hold === hold ? key.expiresAt : [])).sort((a, b) => b - a)[quorum - 1] ?? 0;
    return shown.some((key) => findEnd(key) > exchange.until + ms + FIGURE_MS) && "it may act for longer";
  },
};

function toClock({ simulation }: World, epochMs: number): number {
  return epochMs - simulation.wallClock() + simulation.clock.now();
}

/** When the last process with the targeted value hung or died. */
function findStop({ world, all }: Subject): number {
  return Math.max(...all.map(({ hold }) => world.truth.holders.get(hold)?.stoppedAt ?? Number.POSITIVE_INFINITY));
}

function checkRenewal({ renewedAt }: SituationStatement, { world, exchange }: Subject): string | false {
  if (renewedAt === undefined) return false;
  const at = toClock(world, renewedAt);
  const toleranceMs = world.history.isPolled ? POLL_MS + 1000 : STALL_MS;
  const writes = world.truth.listWrites(exchange.lock, exchange.body.fingerprint);
  return !writes.some((write) => Math.abs(write.at - at) <= toleranceMs) && "no renewal at that time";
}

export function checkStatements(world: World, score: Score, report: Report, exchange: Exchange): void {
  const { answer, before, after, changed, body, lock } = exchange;
  if (answer === null) {
    if (changed.length + exchange.unanswered.length > 0)
      report("false statement", "refused: a key was changed, or may have been", exchange.error);
    return;
  }
  const all = before.filter(({ fingerprint }) => fingerprint === body.fingerprint);
  const shown = answer.dryRun ? listShownKeys(exchange) : changed;
  const subject = { world, score, exchange, answer, shown, all, quorum: quorumOf(world.history.nodeCount) };
  const check = <Claim>(name: string, row: Row<Claim>, claim: Claim): void => {
    score.count("statements");
    const falsehood = row(claim, subject);
    if (falsehood) report("false statement", `${name}: ${falsehood}`, claim);
  };
  check(answer.outcome, OUTCOMES[answer.outcome], answer);
  for (const result of answer.nodes) check(result.result, NODE_RESULTS[result.result], result);

  // The rest describes one moment, so it has no truth if an application or a restart changed the lock meanwhile.
  const hasStayed = (key: TrueKey) =>
    [...after, ...changed].some((each) => each.node === key.node && isSameKey(key, each));
  const wasWritten = world.truth.writes.get(lock)?.some(({ at, fingerprint }) => {
    const isMarker = exchange.verb === "revoke" && fingerprint !== body.fingerprint && changed.length > 0;
    return at >= exchange.from && !isMarker;
  });
  if (!before.every(hasStayed) || after.length > before.length || wasWritten) return;
  for (const name of ["freeFromMs", "oldHolderMayActForMs"] as const)
    if (answer[name] !== null) check(name, FIGURES[name], answer[name]);
  const statements = answer.situation ? listStatements(answer.situation) : [];
  for (const statement of statements) check(statement.kind, SITUATIONS[statement.kind], statement);
  if (answer.dryRun && isSeenRenewing(subject))
    score.countAnswer(
      "alive",
      statements.some(({ kind }) => kind === "alive"),
    );
}

/** Whether a holder with a token of its own has renewed on every node for a while, in view of the console. */
function isSeenRenewing(subject: Subject): boolean {
  const { world, exchange, all } = subject;
  const { lock, body, from, isDirect } = exchange;
  const [key] = all;
  if (isDirect || all.length < world.history.nodeCount || world.findSetup(lock).value !== "unique" || !key)
    return false;
  const writes = world.truth.listWrites(lock, body.fingerprint).filter(({ node }) => node === key.node);
  const isVisible = all.every(({ node }) => world.truth.wasVisible(node, from - 15_000, from));
  return isVisible && writes.filter(({ at }) => at > from - 15_000).length >= 5 && findStop(subject) > from;
}

/** What a lock's page says of old keys. */
export function checkMissedKeys(world: World, score: Score, report: Report, lock: LockDetail, isDirect: boolean): void {
  const { resource, missedKeys, nodes } = lock;
  const exchange = { isDirect, until: world.now } as Exchange;
  for (const key of world.listKeys(resource)) {
    const reading = nodes.find(({ node }) => node === key.node);
    if (reading?.fingerprint !== key.fingerprint || key.createdAt > world.now - 100) continue;
    const isOld = isTrulyOld(world, resource, key, world.now);
    const isOffered = missedKeys?.fingerprint === key.fingerprint && missedKeys.nodes.includes(key.node);
    const removedAt = world.truth.removals.findLast(({ lock }) => lock === resource)?.at ?? 0;
    const wasRenewed = world.truth.listWrites(resource, key.fingerprint).some(({ at }) => at > removedAt);
    // A fixed end that only other nodes have shown may be a later hold's too.
    const wasShown = listConfirmed(world, resource, key, world.now).some(({ unread }) => !unread.includes(key.node));
    const hasOwnEnd = Number.isFinite(key.expiresAt) && (wasShown || world.findSetup(resource).ttl !== "fixed");
    if (isOld && hasOwnEnd && !wasRenewed) score.countAnswer("Finish is offered", isOffered);
    if (isOld || !isOffered) continue;
    if (!wasWatched(world, key, exchange) && hasTwin(world, resource, key))
      score.count("excepted statement: same value and end, without a watch");
    else report("false statement", "missedKeys: it is a later hold's key", key);
  }
}
