import type { ReactNode } from "react";
import { ADVICE_LABELS, type Cause, readableKey } from "@/lib/contract";
import { LockLink } from "../clients/client-identity";
import { getInsightsPath } from "../insights/paths";
import { AdviceText } from "../locks/detail/lock-advice";
import { IntentButton } from "../rules/rule-buttons";
import { toRulePattern } from "../rules/rule-form";
import { RunbookLink } from "../rules/runbook-link";
import { PanelLink } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { causeFacts, getCauseLook } from "./cause-words";

const LOCKS_MAX = 10;

/** An issue with the holds of a whole pattern. Its locks may all be free, so it offers no action on them. */
export function PatternPanel({ cause, pattern }: { readonly cause: Cause; readonly pattern: string }): ReactNode {
  const { icon: Icon, word, color } = getCauseLook(cause);
  const { kind, advice, items, runbookUrl } = cause;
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
        <p className="font-semibold first-letter:uppercase">{causeFacts(cause)}</p>
        {advice !== null && <AdviceText advice={advice} label={ADVICE_LABELS[advice.action]} />}
        {kind === "expiring" && <IntentButton intent="expire" pattern={toRulePattern(pattern)} />}
        {items.length > 0 && (
          <ul aria-label="Locks in this issue" className="flex flex-wrap gap-x-4">
            {items.slice(0, LOCKS_MAX).map((lock) => (
              <li key={lock.id}>
                <LockLink lock={lock} />
              </li>
            ))}
          </ul>
        )}
      </div>
    </article>
  );
}
