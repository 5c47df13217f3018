// An operator who force-expires all matches of a search, in the dialog or with the command that a dry run prints.

import { applyPreviewId, formatPreviewId } from "@/lib/cli/commands/preview-id";
import { LOCK_STATUSES, type LockDetail, planMatches, type Target } from "@/lib/contract";
import type { Confirmation } from "./check-changes";
import type { Dice } from "./history";
import type { Exchange } from "./requests";
import type { Score } from "./score";

interface Tools {
  readonly send: (target: Pick<Target, "fingerprint">, more: object) => Promise<Exchange>;
  readonly pause: () => Promise<void>;
  readonly dice: Dice;
  readonly score: Score;
}

/** @returns null if nothing was confirmed */
export async function confirmSearch(
  lock: LockDetail,
  { send, pause, dice, score }: Tools,
): Promise<Pick<Confirmation, "preview" | "action"> | null> {
  const { holder, resource } = lock;
  if (holder === null) return null;
  const accepted = { activeHolders: dice.chance(0.3), areLocks: true };
  const runPreview = async () => {
    const preview = await send({ fingerprint: holder.fingerprint }, { dryRun: true });
    const found = {
      matches: [lock],
      rechecked: [lock],
      excluded: [],
      otherCase: 0,
      beyondLimit: 0,
      isScanComplete: true,
    };
    const dryRuns = new Map([[resource, preview]]);
    const { targets } = planMatches({ ...found, dryRuns }, LOCK_STATUSES, "connected", accepted);
    return { preview, targets };
  };
  const { preview, targets } = await runPreview();
  let [target] = targets;
  if (preview.answer?.expiry === "never" && !preview.isDirect && !accepted.activeHolders)
    score.countAnswer("a search includes a key without a TTL", target !== undefined);
  if (target === undefined) return null;
  await pause();
  if (dice.chance(0.5)) [target] = applyPreviewId(formatPreviewId(targets), (await runPreview()).targets) ?? [];
  if (target === undefined) return null;
  const { fingerprint, holdId, expiry, isLock } = target;
  return { preview, action: await send({ fingerprint }, { holdId, expiry, isLock, dryRun: false }) };
}
