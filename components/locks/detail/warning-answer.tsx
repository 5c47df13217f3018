import type { ReactNode } from "react";
import { escapeGlob, type LockDetail } from "@/lib/contract";
import { useCauses } from "@/lib/web";
import { getSeriesPattern } from "../../overview/cause-words";
import { IntentButton } from "../../rules/rule-buttons";
import { mayExpireOnPurpose, toRulePattern } from "../../rules/rule-form";

type Props = { readonly lock: LockDetail };

/** Offers the intent that would explain the lock's issue. */
export function WarningAnswer({ lock }: Props): ReactNode {
  const kinds = lock.evidence.map(({ kind }) => kind);
  if (kinds.includes("expiring")) return mayExpireOnPurpose(lock) && <ExpiryAnswer lock={lock} />;
  // A leader's standbys make it `stuck` after a while.
  const isBlocking = lock.status === "blocking" || (kinds.length === 1 && kinds[0] === "queue_stalled");
  return isBlocking && <IntentButton intent="leader" pattern={escapeGlob(lock.resource)} lock={lock} />;
}

/** A rule for one name would not end an issue that is about its whole pattern. */
function ExpiryAnswer({ lock }: Props): ReactNode {
  const state = useCauses();
  if (state.kind === "loading") return null;
  const issue = state.data?.causes.find(
    ({ kind, items }) => kind === "expiring" && items.some(({ id }) => id === lock.id),
  );
  const pattern = issue === undefined ? null : getSeriesPattern(issue);
  return (
    <IntentButton
      intent="expire"
      pattern={pattern === null ? escapeGlob(lock.resource) : toRulePattern(pattern)}
      lock={lock}
    />
  );
}
