"use client";

import type { Rule, RuleList } from "@/lib/contract";
import { deleteRule, useRules } from "@/lib/web";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { Button } from "../ui/button";
import { TimeAgo } from "../ui/clock-time";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { closeOverlay, openOverlay } from "../ui/overlay";
import { Panel, PanelWaiting } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { AddRuleButton, EditRuleButton } from "./rule-buttons";
import { RuleSettings } from "./rule-settings";

export function RulesPanel() {
  const state = useRules();
  return (
    <Panel title="Rules" aside={<AddRuleButton />}>
      {state.kind === "ready" ? <Rules list={state.data} /> : <PanelWaiting state={state} what="rules" />}
    </Panel>
  );
}

function Rules({ list: { rules, warning } }: { readonly list: RuleList }) {
  const blocked = useBlockedReason(null, "admin");
  return (
    <>
      <Problem text={warning} />
      {rules.length === 0 && warning === null && (
        <p className="text-mute">No rules. A rule marks the keys that match a pattern as locks or not locks.</p>
      )}
      <ul className="divide-y divide-line">
        {rules.map((rule) => (
          <li key={rule.id} className="flex flex-wrap items-center gap-x-3 gap-y-1 py-2">
            <RuleSettings rule={rule} />
            <span className="wrap-anywhere text-[13px] text-mute sm:ml-auto">
              {rule.author}, <TimeAgo at={rule.time} />
            </span>
            <EditRuleButton rule={rule} />
            <Button size="small" disabledReason={blocked} onClick={() => openOverlay(<DeleteDialog rule={rule} />)}>
              Delete…
            </Button>
            {rule.warning !== null && <p className="wrap-anywhere basis-full text-[13px] text-risk">{rule.warning}</p>}
          </li>
        ))}
      </ul>
    </>
  );
}

function DeleteDialog({ rule }: { readonly rule: Rule }) {
  const { isBusy, problem, act } = useAct();
  return (
    <Dialog title="Delete rule" description={<ResourceName name={rule.pattern} />}>
      <p>
        {rule.kind === "locks"
          ? "Locks that only this rule confirms will stop raising issues and alerts."
          : "Matching keys that look like locks will be listed again."}{" "}
        No key is changed.
      </p>
      <Problem text={problem} />
      <DialogActions>
        <CloseButton>Cancel</CloseButton>
        <Button
          look="danger"
          disabledReason={isBusy ? "deleting" : null}
          onClick={() => act(() => deleteRule(rule.id).then(closeOverlay))}
        >
          Delete rule
        </Button>
      </DialogActions>
    </Dialog>
  );
}
