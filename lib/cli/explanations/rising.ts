import { setTimeout as sleep } from "node:timers/promises";
import {
  describeRising,
  FAULT_COUNTERS,
  isUnrenewed,
  type LockDetail,
  listRising,
  mayMissWrites,
  RISING_SCOPE,
  type Rising,
  selectRising,
} from "@/lib/contract";
import type { Session } from "../session";

const WAIT_MS_MAX = 2000;
const WAIT_STEP_MS = 100;
/** The errors that `nodes` shows while they are rising. */
export const NODE_COUNTERS: readonly string[] = [...FAULT_COUNTERS, "errorstat_MOVED"];

/** The counters that may explain a lock; undefined if none can. It may first wait for the nodes' next probe. */
export async function readLockRising(
  lock: LockDetail,
  session: Session,
  signal: AbortSignal,
): Promise<Rising | undefined> {
  const isSuspect = mayMissWrites(lock);
  if (!isSuspect && !isUnrenewed(lock)) return undefined;
  // Steps are counted instead of time, so that a stall of this process does not end the wait before the probe is sent.
  for (let stepsLeft = WAIT_MS_MAX / WAIT_STEP_MS; ; stepsLeft -= 1) {
    const { nodes } = await session.readCluster();
    // Most servers have counted some error, so a lock that may be healthy waits only after a fault.
    const isPending = isSuspect
      ? nodes.some(({ isRisingPending }) => isRisingPending)
      : session.direct?.cluster.masters.some((master) => master.needsSecondReading?.(FAULT_COUNTERS));
    if (!isPending || stepsLeft === 0 || signal.aborted) {
      const rising = selectRising(listRising(nodes), lock);
      return isSuspect || rising.length > 0 ? rising : undefined;
    }
    await sleep(WAIT_STEP_MS);
  }
}

/** Waits until a direct command can tell whether a client's writes keep being refused. */
export async function awaitRefusedWrites({ direct }: Session, signal: AbortSignal): Promise<void> {
  await direct?.cluster.inventory.servers.refresh(true);
  const isPending = () => direct?.cluster.masters.some((master) => master.needsSecondReading?.(NODE_COUNTERS));
  for (let stepsLeft = WAIT_MS_MAX / WAIT_STEP_MS; stepsLeft > 0 && isPending() && !signal.aborted; stepsLeft -= 1)
    await sleep(WAIT_STEP_MS);
}

/** A direct command learns of errors only with its second probe, so it reads the lock again for their advice. */
export async function readWithRising(lock: LockDetail, session: Session, signal: AbortSignal): Promise<LockDetail> {
  if (session.direct === null || !mayMissWrites(lock)) return lock;
  return (await readLockRising(lock, session, signal))?.length ? session.readLock(lock.resource) : lock;
}

export async function formatRising(rising: Rising | undefined, session: Session): Promise<string[]> {
  if (!rising?.length) return [];
  const { n } = await session.readCluster();
  return [...describeRising(rising, n > 1).map(({ label, text }) => `${label}: ${text}`), RISING_SCOPE];
}
