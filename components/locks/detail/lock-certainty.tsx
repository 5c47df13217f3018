import { CONFIRMATION_TEXTS, escapeGlob, type LockDetail, PURPOSES, suggestPattern } from "@/lib/contract";
import { AddRuleButton, EditRuleButton, MarkButtons } from "../../rules/rule-buttons";
import { formatHoldTime, RULE_LABELS } from "../../rules/rule-form";
import { ResourceName } from "../../ui/resource-name";

/** Why the key counts as a lock, and the rule that applies to it. */
export function LockCertainty({ lock }: { readonly lock: LockDetail }) {
  const { rule, confirmedBy, resource, nodes } = lock;
  const hasKey = nodes.some(({ reading }) => reading === "token" || reading === "foreign");
  if (!hasKey && rule == null) return null;
  const pattern = lock.looksLikeData ? escapeGlob(resource) : suggestPattern(resource, lock.family);
  return (
    <section aria-label="Classification" className="flex flex-wrap items-center gap-x-4 gap-y-2 wrap-anywhere">
      {rule != null ? (
        <>
          <p>
            A rule by {rule.author} marks <ResourceName name={rule.pattern} /> as {RULE_LABELS[rule.kind].toLowerCase()}
            .
          </p>
          {rule.intent !== undefined && <p>{PURPOSES[rule.intent].label}</p>}
          {rule.expectedHoldMs !== null && <p>Expected hold time: {formatHoldTime(rule.expectedHoldMs)}</p>}
          <EditRuleButton rule={rule} />
        </>
      ) : confirmedBy != null ? (
        <>
          <p>
            <b>Confirmed</b> by {CONFIRMATION_TEXTS[confirmedBy]}.
            {confirmedBy === "cycles" && " It raises only warnings until you mark it as a lock."}
          </p>
          {confirmedBy === "trace" || confirmedBy === "cycles" ? (
            <>
              <p>
                Keys that match <ResourceName name={pattern} />:
              </p>
              <MarkButtons pattern={pattern} />
            </>
          ) : (
            <AddRuleButton pattern={pattern} />
          )}
        </>
      ) : (
        <>
          <p>
            <b>Not confirmed.</b> Keys that match <ResourceName name={pattern} />:
          </p>
          <MarkButtons pattern={pattern} />
        </>
      )}
    </section>
  );
}
