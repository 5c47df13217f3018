import type { ReactNode } from "react";
import { countOf } from "@/lib/contract";
import { Button } from "../ui/button";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { closeOverlay } from "../ui/overlay";
import { ResourceName } from "../ui/resource-name";

type Props<Checked> = {
  readonly title: string;
  readonly checked: readonly Checked[];
  readonly onSave: (accepted: readonly Checked[]) => void;
};

/** Asks before several rules are saved, of which some have warnings. */
export function WarningsDialog<Checked extends { readonly pattern: string; readonly warnings: readonly string[] }>({
  title,
  checked,
  onSave,
}: Props<Checked>): ReactNode {
  const safe = checked.filter(({ warnings }) => warnings.length === 0);
  const save = (accepted: readonly Checked[]): void => {
    closeOverlay();
    onSave(accepted);
  };
  return (
    <Dialog title={title} description="Nothing is saved yet. Each family gets a rule; no key is changed.">
      <ul aria-label="Warnings" className="grid gap-2 pb-3">
        {checked.flatMap(({ pattern, warnings }) =>
          warnings.map((warning) => (
            <li key={`${pattern} ${warning}`} className="wrap-anywhere rounded-lg bg-risk-soft px-3 py-2">
              <b className="block">
                <ResourceName name={pattern} />
              </b>
              {warning}
            </li>
          )),
        )}
      </ul>
      <DialogActions>
        <CloseButton>Cancel</CloseButton>
        <Button onClick={() => save(checked)}>Save all {checked.length}</Button>
        {safe.length > 0 && (
          <Button look="primary" onClick={() => save(safe)}>
            Save {countOf(safe.length, "rule")} without warnings
          </Button>
        )}
      </DialogActions>
    </Dialog>
  );
}
