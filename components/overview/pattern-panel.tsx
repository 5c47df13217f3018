import type { ReactNode } from "react";
import { ADVICE_LABELS, type Cause, readableKey } from "@/lib/contract";
import { useLock } from "@/lib/web";
import { LockLink } from "../clients/client-identity";
import { getInsightsPath } from "../insights/paths";
import { AdviceText } from "../locks/detail/lock-advice";
import { SeriesEvidence } from "../locks/detail/lock-evidence";
import { IntentButton } from "../rules/rule-buttons";
import { mayExpireOnPurpose, toRulePattern } from "../rules/rule-form";
import { RunbookLink } from "../rules/runbook-link";
import { PanelLink } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { getCauseLook } from "./cause-words";

const LOCKS_MAX = 10;

type Props = { readonly cause: Cause; readonly pattern: string; readonly example: Cause["items"][number] };

/** An issue with the holds of a whole pattern. Its locks may all be free, so it offers no action on them. */
export function PatternPanel({ cause, pattern, example }: Props): ReactNode {
  const { icon: Icon, word, color } = getCauseLook(cause);
  const { kind, advice, items, runbookUrl } = cause;
  // Each of its locks has the figures of the whole pattern.
  const lock = useLock(example.id).data;
  return (
    <article
      aria-label={readableKey(pattern)}
      className="wrap-anywhere rounded-xl border border-line bg-panel shadow-card"
    >
      <header className="flex flex-wrap items-center gap-x-4 gap-y-1 px-4 py-2.5">
        <h2 className="font-semibold text-[16px]">
          <ResourceName name={pattern} />
        </h2>
        <span className={`mr-auto flex items-center gap-1.5 font-semibold ${color}`}>
          <Icon aria-hidden className="size-4" />
          {word}
        </span>
        <RunbookLink url={runbookUrl} />
        <PanelLink href={getInsightsPath({ pattern, by: kind === "expiring" ? "expired" : null })}>
          Open in Insights
        </PanelLink>
      </header>
      <div className="grid justify-items-start gap-2 border-line border-t px-4 py-3">
        {lock !== undefined && <SeriesEvidence lock={lock} />}
        {advice !== null && <AdviceText advice={advice} label={ADVICE_LABELS[advice.action]} />}
        {kind === "expiring" && lock !== undefined && mayExpireOnPurpose(lock) && (
          <IntentButton intent="expire" pattern={toRulePattern(pattern)} lock={lock} />
        )}
        <div className="flex flex-wrap items-baseline gap-x-4">
          <h3 className="text-mute">Recent examples</h3>
          {items.slice(0, LOCKS_MAX).map((item) => (
            <LockLink key={item.id} lock={item} />
          ))}
        </div>
      </div>
    </article>
  );
}
