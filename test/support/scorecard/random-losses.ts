// Random faults under random holders, and the console's record of them compared with the truth.

import { type DoubleHolder, describeOverlapLength, type HoldRecord } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";
import { SeededRandom } from "@/lib/engine/testing";
import { describeEnd, readHolds } from "./observe";
import { Simulation } from "./simulation";
import type { TrueHold } from "./worker";
import type { Setup } from "./world";

/** Each is a family of its own with three holders, so that no bound of the incident log is reached. */
const NAMES = ["audit", "billing", "export", "import", "mail", "payroll", "report", "sync"].map((job) => `lock:${job}`);
const HOLDERS = 3;
/** Seconds. */
const FAULTS_UNTIL = 45;
const FAULT_LASTS = 5;
const PAUSES_UNTIL = 66;
/** Without locks, clients are asked for their reports every 30s. */
const QUIET_MS = 36_000;
/** Two turns of the loop. */
const TOLERANCE_MS = 500;
const MISSED = "no incident for";

interface LossSetup extends Pick<Setup, "library"> {
  readonly nodes: Setup["nodes"] | "Redis Cluster";
  /** The console is suspended now and then, so it may miss holds and overlaps. What it states must still be true. */
  readonly isSuspended?: boolean;
}

export const LOSS_SETUPS: readonly LossSetup[] = (
  ["one server", "five masters", "two of five down", "Redis Cluster"] as const
).flatMap((nodes) => (["engine", "unidentified"] as const).map((library) => ({ nodes, library })));

export interface Score {
  readonly errors: string[];
  /** `unseen` holds have no record. `undecided` overlaps follow a hold of which the record cannot tell that it was lost. */
  readonly counts: Record<"holds" | "unseen" | "unknown" | "lost" | "incidents" | "undecided", number>;
}

interface Observed {
  readonly truth: TrueHold;
  readonly record: HoldRecord;
}

export async function scoreLosses(
  { nodes, library, isSuspended }: LossSetup,
  seeds: readonly number[],
): Promise<Score> {
  const score: Score = { errors: [], counts: { holds: 0, unseen: 0, unknown: 0, lost: 0, incidents: 0, undecided: 0 } };
  for (const seed of seeds) {
    const nodeCount = nodes === "one server" || nodes === "Redis Cluster" ? 1 : 5;
    const simulation = new Simulation({
      nodeCount,
      isCluster: nodes === "Redis Cluster",
      library,
      seed,
      rules: { "lock:*": 7200 },
      isReadOnly: seed % 3 === 0,
    });
    if (nodes === "two of five down") simulation.stopNodes("de");
    const inventory = await simulation.startConsole();
    if (seed % 2 === 0) inventory.subscribe(() => {});
    const random = new SeededRandom(seed);
    const between: Between = (from, to) => Math.round(1000 * (from + (to - from) * random.fraction())) / 1000;
    addHolders(simulation, between);
    const faultTimes = addFaults(simulation, between);
    if (isSuspended) addSuspensions(simulation, between, faultTimes);
    await simulation.advanceTo(FAULTS_UNTIL);
    const isOver = ({ releasedAt, endedAt }: TrueHold): boolean =>
      endedAt !== null && simulation.wallClock() > Math.max(endedAt, releasedAt ?? 0) + QUIET_MS;
    while (!simulation.truth.every(isOver) || simulation.now < PAUSES_UNTIL)
      await simulation.advanceTo(simulation.now + 1);
    for (const name of NAMES) {
      const records = await readHolds(simulation, inventory, name);
      for (const error of compareLock(simulation, name, records, score.counts, isSuspended))
        if (!isSuspended || !error.startsWith(MISSED)) score.errors.push(`seed ${seed}, ${name}: ${error}`);
    }
    inventory.stop();
  }
  return score;
}

export type Between = (from: number, to: number) => number;

export function addHolders({ at, worker, truth }: Simulation, between: Between): void {
  for (const name of NAMES)
    for (let index = 0; index < HOLDERS; index += 1) {
      const [start, ttl, mishap] = [between(0, 35), Math.round(between(6, 25)), between(0, 1)];
      const options = { ttl, releaseAfter: between(1, 15), ...(between(0, 1) < 0.4 ? { renewEvery: ttl / 4 } : {}) };
      const holder = worker(`${name.slice(5)}-${index}`);
      const [from, pause] = [start + between(1, 10), between(1, 20)];
      at(start, () => holder.wait(name, options));
      at(from, () => {
        // A process that has released stays to report that.
        if (
          mishap > 0.3 ||
          truth.some(({ token, releasedAt }) => releasedAt !== null && token.includes(holder.info.id))
        )
          return;
        if (mishap < 0.15) holder.kill();
        else holder.pause();
      });
      at(from + pause, () => holder.resume());
    }
}

/** @returns their times */
function addFaults({ at, onNodes, restartNodes }: Simulation, between: Between): number[] {
  const times: number[] = [];
  for (let time = between(4, 12); time < FAULTS_UNTIL; time += between(5, 16)) {
    const nodes = [..."abcde"].filter(() => between(0, 1) < 0.75).join("");
    const [downFor, name] = [between(0.1, 3), NAMES[Math.floor(between(0, 7.9))] ?? ""];
    const failOver = (): void => restartNodes(nodes, { isFailover: true }, downFor);
    const faults = [
      () => restartNodes(nodes, { isEmpty: true }, downFor),
      () => restartNodes(nodes, {}, downFor),
      () => onNodes(nodes, (master) => master.flush("this")),
      () => onNodes(nodes, (master) => master.flush("all")),
      () => onNodes(nodes, (master) => master.flush("another")),
      () => onNodes(nodes, (master) => master.delete(name, "eviction")),
      failOver,
      () => {
        onNodes(nodes, (master) => master.cutReplication());
        at(time + 1.9, failOver);
      },
    ];
    at(time, faults[Math.floor(between(0, faults.length))] ?? failOver);
    times.push(time);
  }
  return times;
}

/** A server shows only its latest restart, so each suspension hides at most one fault. */
function addSuspensions({ at, suspendConsole }: Simulation, between: Between, faultTimes: readonly number[]): void {
  for (let time = between(3, 15); time < FAULTS_UNTIL; time += between(3, 12)) {
    const [, second = Infinity] = faultTimes.filter((each) => each > time - FAULT_LASTS);
    const length = Math.min(between(0.5, 15), second - time - 1);
    if (length <= 0) continue;
    at(time, () => suspendConsole(length));
    time += length;
  }
}

function* compareLock(
  simulation: Simulation,
  name: string,
  records: readonly HoldRecord[],
  counts: Score["counts"],
  isSuspended = false,
): Generator<string> {
  const observed: Observed[] = [];
  for (const truth of simulation.truth.filter(({ resource }) => resource === name)) {
    const [record, copy] = records.filter(({ fingerprint }) => fingerprint === fingerprintOf(truth.token));
    // A failover undid its release before the console could read that.
    const isUndone = truth.isRestored === true && copy === undefined;
    counts.holds += 1;
    if (copy !== undefined && truth.removals.every((by) => by === "released" || by === "expired") && !truth.isRestored)
      yield "one hold is recorded as two";
    if (record === undefined) counts.unseen += 1;
    else observed.push({ truth, record });
    if (record?.end === "unknown" || record?.end === "lost") counts[record.end] += 1;
    if (record !== undefined && !isUndone && !hasTrueEnd({ truth, record }))
      yield `${describeEnd(record)}, but its keys went by ${truth.removals}`;
  }
  const incidents = new Set(simulation.incidents.list().filter(({ lock }) => lock.resource === name));
  counts.incidents += incidents.size;
  for (const [index, one] of observed.entries()) {
    // A hold has one incident, which describes one of its successors and counts the others.
    const { successors = 1 } = [...incidents].find(({ first }) => first.fingerprint === one.record.fingerprint) ?? {};
    const later = observed.length - index - 1;
    if (successors > Math.max(1, later)) yield `an incident counts ${successors} of ${later} later holds`;
    for (const other of observed.slice(index + 1)) {
      const incident = [...incidents].find(
        ({ first, second }) =>
          first.fingerprint === one.record.fingerprint && second.fingerprint === other.record.fingerprint,
      );
      if (incident !== undefined) incidents.delete(incident);
      if (incident !== undefined || successors < HOLDERS - 1)
        yield* compareOverlap(one, other, incident, counts, isSuspended);
    }
  }
  for (const { cause } of incidents) yield `an incident (${cause.kind}) without an overlap`;
}

function hasTrueEnd({
  truth: { removals, quorumTakenBy, releasedAt, endedAt, expiresAt },
  record: { end, lostBy, mayBeLostBy, firstSeenAt },
}: Observed): boolean {
  const last = removals.at(-1);
  if (end === "lost")
    return quorumTakenBy !== "released" && quorumTakenBy !== "expired" && lostBy !== null && removals.includes(lostBy);
  // Of a hold that had lost its quorum before it was first seen, only the remaining keys can be followed.
  if (
    end === "released" &&
    endedAt !== null &&
    releasedAt !== null &&
    endedAt < firstSeenAt &&
    firstSeenAt <= releasedAt
  )
    return true;
  // A release that did not reach a quorum is a release all the same.
  if (end === "released")
    return (releasedAt !== null && releasedAt <= (endedAt ?? releasedAt) + TOLERANCE_MS) || mayBeLostBy === last;
  return end === "unknown" || end === last || (end === "expired" && expiresAt - (endedAt ?? 0) < TOLERANCE_MS);
}

function isUndecided({ end, mayBeLostBy }: HoldRecord): boolean {
  return end === "unknown" || mayBeLostBy !== null;
}

/** Until when its holder relied on it. Where a release can go unnoticed, the record may have its expiry instead. */
function listEnds({ truth: { releasedAt, expiresAt, keysExpireAt, endedAt }, record }: Observed): number[] {
  const ends = [releasedAt ?? expiresAt];
  if (record.end === "unknown" || (record.client === null && record.end !== "released")) ends.push(expiresAt);
  // Without a quorum the console follows a renewal of the keys that it can reach, since it may be the one that is cut off.
  if (ends.includes(expiresAt) && record.isExcused) ends.push(keysExpireAt ?? expiresAt);
  return record.mayBeLostBy === "eviction" ? [...ends, endedAt ?? expiresAt, expiresAt] : ends;
}

function* compareOverlap(
  first: Observed,
  second: Observed,
  incident: DoubleHolder | undefined,
  counts: Score["counts"],
  isSuspended: boolean,
): Generator<string> {
  // A hold whose acquire was not observed counts from when it was found.
  const { startedAt } = second.record.isStartExact ? second.truth : second.record;
  const lengths = listEnds(first).flatMap((one) => listEnds(second).map((other) => Math.min(one, other) - startedAt));
  const overlap = `an overlap of ${[...new Set(lengths)].join(" or ")} ms (${describeEnd(first.record)}, then ${describeEnd(second.record)})`;
  const shown = (incident && describeOverlapLength(incident)) ?? "";
  // Work after the end of a validity shows only in a reported release.
  const reliedUntil = [first, second].map(({ truth, record }) =>
    Math.min(truth.releasedAt ?? truth.expiresAt, record.releasedAt === null ? truth.expiresAt : Infinity),
  );
  const trueMs = Math.min(...reliedUntil) - second.truth.startedAt;
  const shownMs = incident?.overlapMs ?? 0;
  const longestMs = Math.max(...lengths) + startedAt - second.truth.startedAt;
  if (shown.startsWith("up to") ? shownMs < trueMs : shown.startsWith("at least") && shownMs > longestMs + TOLERANCE_MS)
    yield `${shown} for ${trueMs} ms, in ${overlap}`;
  // A bound is only as close as the observations allow.
  if (/^(up to|at least)/.test(shown) && (isSuspended || !second.record.isStartExact)) return;
  if (incident !== undefined) {
    if (
      !lengths.some(
        (ms) =>
          (ms > 0 || incident.overlapMs === 0) && Math.abs(Math.max(0, ms) - (incident.overlapMs ?? 0)) <= TOLERANCE_MS,
      )
    )
      yield `an incident of ${incident.overlapMs} ms for ${overlap}`;
  } else if (isUndecided(first.record)) counts.undecided += Number((lengths[0] ?? 0) > TOLERANCE_MS);
  else if (Math.min(...lengths) > TOLERANCE_MS) yield `${MISSED} ${overlap}`;
}
