// An operator who force-expires all matches of a search, in the dialog or with the command that a dry run prints.

import { applyPreviewId, formatPreviewId } from "@/lib/cli/commands/preview-id";
import { LOCK_STATUSES, type LockDetail, planMatches } from "@/lib/contract";
import { checkChanges, type Report } from "./check-changes";
import type { Dice } from "./history";
import type { Exchange, Item } from "./requests";
import type { Score } from "./score";
import type { World } from "./world";

interface Tools {
  readonly world: World;
  readonly score: Score;
  readonly dice: Dice;
  readonly send: (items: readonly Item[]) => Promise<Exchange[]>;
  readonly pause: () => Promise<void>;
  readonly reportOn: (lock: string) => Report;
}

const REASON = "all matches";

export async function confirmSearch(matches: readonly LockDetail[], tools: Tools): Promise<void> {
  const { world, score, dice, send, pause, reportOn } = tools;
  const dryRuns = matches.flatMap(({ resource, holder }) =>
    holder === null ? [] : { lock: resource, body: { fingerprint: holder.fingerprint, reason: REASON, dryRun: true } },
  );
  if (dryRuns.length === 0) return;
  const accepted = { activeHolders: dice.chance(0.5), areLocks: true };
  const runPreview = async () => {
    const previews = new Map((await send(dryRuns)).map((each) => [each.lock, each]));
    const found = { matches, rechecked: matches, excluded: [], otherCase: 0, beyondLimit: 0, isScanComplete: true };
    return { previews, ...planMatches({ ...found, dryRuns: previews }, LOCK_STATUSES, "connected", accepted) };
  };
  const { previews, targets: planned, active } = await runPreview();
  const counted = [...previews.values()].filter(({ answer }) => answer?.activeHolder && answer.outcome !== "none");
  if (counted.length !== active)
    reportOn(matches[0]?.resource ?? "")("false statement", "the count of active holders", [active, counted.length]);
  if (planned.length === 0) return;
  await pause();
  const targets = dice.chance(0.5) ? applyPreviewId(formatPreviewId(planned), (await runPreview()).targets) : planned;
  if (targets === null) return;
  const actions = await send(
    targets.map(({ resource, fingerprint, holdId, expiry, isLock }) => ({
      lock: resource,
      body: { fingerprint, holdId, expiry, isLock, reason: REASON, dryRun: false },
    })),
  );
  score.count("bulk actions on several locks", actions.length > 1);
  for (const action of actions) {
    const preview = previews.get(action.lock) as Exchange;
    // The checkbox covers only the locks that it counts, whatever was sent.
    const acceptsActive = accepted.activeHolders && counted.includes(preview);
    checkChanges({ world, score, report: reportOn(action.lock), preview, action, isFinishing: false, acceptsActive });
  }
}
