import { isOtherPrimary } from "@/lib/contract";
import type { LockRow } from "../diagnose/rows/row";
import type { Parts } from "./wiring";

/** The limit on the locks that an idle console reads again to learn whether they are still held. */
const VERIFIED_MAX = 250;
/** A lock that stays listed for this time keeps the console active. */
const LASTING_MS = 400;

/**
 * Chooses the pace, which is how often the nodes are asked: idle or active. The console is active while a page is open,
 * a node is in trouble or has two primaries, a failure in the console may leave locks missing or outdated (`isVital`), or a confirmed lock
 * is held for `LASTING_MS`.
 */
export async function adjustPace({
  options,
  mirror,
  store,
  publisher,
  assessor,
  pace,
  failures,
  servers,
}: Parts): Promise<void> {
  const isTroubled = mirror.columns.some(({ isSilent, master }) => {
    const { state, condition } = master.status();
    return isSilent || state !== "up" || condition === "quarantined";
  });
  // This also dates the findings about the servers, which become issues only if they last.
  const hasTwoPrimaries = servers.assess().some(({ group }) => group.servers.some(isOtherPrimary));
  if (isTroubled || hasTwoPrimaries || publisher.hasListeners || failures.isVital) return pace.noteActivity();
  const seenBefore = options.clock.now() - LASTING_MS;
  const findLasting = (max: number): readonly LockRow[] => store.rows.findConfirmed(seenBefore, max);
  const unverified = pace.isIdle ? findLasting(VERIFIED_MAX).map(({ resource }) => resource) : [];
  // These locks may have been released, which a polled node does not report.
  if (unverified.length > 0) await assessor.refresh(unverified, false);
  if (findLasting(1).length > 0) pace.noteActivity();
  else pace.update();
}

/** Passes a change of the pace on to the nodes. */
export function applyPace({ mirror, pace, phase }: Parts): void {
  if (phase.current === "stopped") return;
  for (const watch of mirror.watches) {
    watch.column.master.setProbeInterval?.(pace.isIdle ? pace.intervalMs("status") : null);
    if (!pace.isIdle && !watch.isFollowing) watch.wake();
  }
}
