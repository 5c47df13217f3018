// Compares a lock's verdict, votes, validity and time until it is free with its keys, and with what a new client gets.

import { isAssumedHeld, type LockDetail } from "@/lib/contract";
import { driftMs, quorumOf, type VerdictKind } from "@/lib/engine/core";
import type { Report } from "./check-changes";
import { ONE_SERVER_LOCK } from "./history";
import type { Score } from "./score";
import type { TrueKey } from "./truth";
import type { World } from "./world";

/** The time that a reading may take, and rounding. */
const ERROR_MS = 100;

interface Case {
  readonly lock: LockDetail;
  /** Also those that the console cannot read. */
  readonly keys: readonly TrueKey[];
  /** The token that is on a quorum, if any. */
  readonly holder: string | undefined;
  readonly unread: number;
}

/** A new verdict does not compile until it has its test. */
const IS_TRUE: Readonly<Record<VerdictKind, (subject: Case) => boolean>> = {
  held: ({ lock, holder }) => lock.margin === null || holder === lock.holder?.fingerprint,
  at_risk: ({ lock, holder }) => holder !== undefined && holder === lock.holder?.fingerprint,
  // A token that is renewed without a quorum may have one in another list of masters.
  possibly_held: ({ lock, unread, holder }) => unread > 0 || (holder === undefined && lock.votes > 0),
  split: ({ keys, holder }) => holder === undefined && new Set(keys.map(({ fingerprint }) => fingerprint)).size > 1,
  leftover: ({ keys, holder }) => holder === undefined && keys.length > 0,
  free: ({ lock, holder }) => holder === undefined && lock.nodes.every(({ reading }) => reading !== "token"),
};

export function checkVerdict(world: World, score: Score, report: Report, lock: LockDetail): void {
  const { masters } = world.simulation;
  const quorum = quorumOf(masters.length);
  const keys = world.listKeys(lock.resource);
  const tokens = [...Map.groupBy(keys, ({ fingerprint }) => fingerprint)];
  const [holder, own = []] = tokens.find(([, each]) => each.length >= quorum) ?? [];
  const unread = masters.filter(({ isReachable }) => !isReachable).length;
  const { verdict, votes, heldForAtLeastMs, freeFromMs, nodes } = lock;
  const fail = (kind: string): void =>
    report("wrong verdict", kind, {
      shown: {
        verdict,
        votes,
        heldForAtLeastMs,
        freeFromMs,
        nodes: nodes.map((each) => each.fingerprint ?? each.reading),
      },
      keys: keys.map(({ node, fingerprint, expiresAt }) => `${node} ${fingerprint} ${expiresAt - world.now}`),
    });
  const findKey = (node: string): TrueKey | undefined => keys.find((key) => key.node === node);
  const readable = masters.filter(({ isReachable }) => isReachable);
  const read = readable.flatMap(({ id }) => findKey(id) ?? []);

  const expected = masters.map(({ id, isReachable }) =>
    isReachable ? (findKey(id)?.fingerprint ?? "free") : "unknown",
  );
  if (String(expected) !== String(nodes.map(({ fingerprint, reading }) => fingerprint ?? reading))) {
    fail("the readings");
    return;
  }
  if (!IS_TRUE[verdict]({ lock, keys, holder, unread })) fail(verdict);
  const countVotes = (token: string): number => read.filter(({ fingerprint }) => fingerprint === token).length;
  const counts = (lock.holder ? [lock.holder] : read).map(({ fingerprint }) => countVotes(fingerprint));
  if (votes !== Math.max(0, ...counts)) fail("the votes");
  if (lock.resource === ONE_SERVER_LOCK) {
    // A token that appears while most nodes are unread may be on those too.
    if (read.length > 0 && unread === 0 && verdict !== "held") fail("a client of one server does not hold its lock");
    return;
  }
  // Every other client needs a quorum.
  if (verdict === "held" && lock.margin === null) {
    const isRenewedAlone = lock.layout?.locksOn === "one_server";
    const hasRival = tokens.some(
      ([token, each]) => countVotes(token) > 1 && new Set(each.map(({ hold }) => hold)).size === 1,
    );
    const isValueUnique = ["engine", "unique", "uuid"].includes(world.findSetup(lock.resource).value);
    if (hasRival && isValueUnique && !isRenewedAlone) fail("one key holds beside a token that needs a quorum");
    const isMarked =
      isAssumedHeld(lock) || lock.certainty === "possible" || isRenewedAlone || read.length === readable.length;
    if (!isMarked) fail("a guess is not shown as one");
    score.count("excepted: held is assumed");
    return;
  }

  const validMs = (own.map(({ expiresAt }) => expiresAt).sort((a, b) => b - a)[quorum - 1] ?? world.now) - world.now;
  const shownMs = heldForAtLeastMs ?? Number.POSITIVE_INFINITY;
  if (shownMs > validMs + ERROR_MS) fail("the validity is too long");
  if (unread === 0 && shownMs < (Number.isFinite(validMs) ? validMs - driftMs(validMs) - ERROR_MS : validMs))
    fail("the validity is too short");

  // `SET NX` succeeds on each node that is up and has no key.
  const waitsMs = masters.filter(({ isUp }) => isUp).map(({ id }) => (findKey(id)?.expiresAt ?? world.now) - world.now);
  const grantedInMs = waitsMs.sort((a, b) => a - b)[quorum - 1] ?? Number.POSITIVE_INFINITY;
  const freeMs = freeFromMs ?? Number.POSITIVE_INFINITY;
  if (freeMs < grantedInMs - ERROR_MS) fail("a new client is refused at the time shown");
  if (unread === 0 && freeMs > grantedInMs + ERROR_MS) fail("a new client is granted before the time shown");
}
