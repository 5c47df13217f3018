import { type FormEvent, type ReactNode, useState } from "react";
import {
  ALERT_CAUSES,
  CAUSE_WORDS,
  escapeGlob,
  matchSilencedLocks,
  mayChange,
  readableKey,
  suggestPattern,
} from "@/lib/contract";
import { formatDuration, silenceAlerts, useAlerts, useCluster, useMe } from "@/lib/web";
import { DatabaseNotice } from "../locks/database-notice";
import { Button } from "../ui/button";
import { ClockTime } from "../ui/clock-time";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { Options, SelectField, TextField } from "../ui/field";
import { Link } from "../ui/link";
import { closeOverlay } from "../ui/overlay";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";

const HOUR_MS = 3_600_000;
const DURATIONS_MS = [0.5, 2, 8, 24, 72, 168].map((hours) => hours * HOUR_MS);

interface Scope {
  readonly label: string;
  /** The request field; null for all alerts. */
  readonly field: "resource" | "pattern" | "cause" | "node" | null;
  /** Omitted where the user types it. */
  readonly value?: string;
}

interface Props {
  /** Locks to offer. Without it, every scope is offered. */
  readonly resources?: readonly string[];
  /** Of the first of them. */
  readonly family?: string;
  readonly alertId?: string;
}

const PATTERN: Scope = { label: "Pattern", field: "pattern" };
const LOCK_HINT = "Covers stuck, no-TTL and double-holder alerts. Other locks and node outages still notify.";

function useScopes(resources: Props["resources"], alertId: Props["alertId"]): readonly Scope[] {
  const nodes = useCluster().data?.nodes ?? [];
  const patterns = useMe()?.patterns ?? null;
  if (resources === undefined) {
    const types = ALERT_CAUSES.filter((cause) => nodes.length > 1 || cause !== "one_failure_away");
    const wide: Scope[] = [
      ...types.map((value): Scope => ({ label: `Type: ${CAUSE_WORDS[value]}`, field: "cause", value })),
      ...nodes.map(({ id }): Scope => ({ label: `Node ${id}`, field: "node", value: id })),
      { label: "All alerts", field: null },
    ];
    return [{ label: "Lock", field: "resource" }, PATTERN, ...(patterns === null ? wide : [])];
  }
  const alert: Scope = { label: "This alert", field: "cause", value: alertId };
  if (resources.length === 0) return [alert];
  const locks = resources
    .filter((resource) => mayChange({ patterns }, resource))
    .map((value): Scope => ({ label: `Lock ${readableKey(value)}`, field: "resource", value }));
  const group = { ...alert, label: "This alert, including locks that join it" };
  return [...(resources.length > 1 && patterns === null ? [group] : []), ...locks, PATTERN];
}

export function SilenceDialog({ resources, family, alertId }: Props): ReactNode {
  const scopes = useScopes(resources, alertId);
  const list = useAlerts().data;
  const [label, setLabel] = useState("");
  const [name, setName] = useState(resources?.[0] === undefined ? "" : suggestPattern(resources[0], family));
  const [durationMs, setDurationMs] = useState(2 * HOUR_MS);
  const [reason, setReason] = useState("");
  const { isBusy, problem, act } = useAct();
  const scope = scopes.find((each) => each.label === label) ?? scopes[0] ?? PATTERN;
  const { field, value = name.trim() } = scope;
  const isForLocks = field === "resource" || field === "pattern";
  const existing = field === "resource" ? (list?.mutes.filter((each) => matchSilencedLocks([each])(value)) ?? []) : [];
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    // In a typed name, `*` is a wildcard and nothing else is.
    const isPattern = field === "resource" && scope.value === undefined && value.includes("*");
    const target = isPattern ? { pattern: value.split("*").map(escapeGlob).join("*") } : field && { [field]: value };
    act(async () => {
      await silenceAlerts(durationMs, { ...target, reason: reason.trim() || undefined });
      closeOverlay();
    });
  };
  return (
    <Dialog title="Silence alerts" description="Pauses notifications. Alerts stay visible.">
      <form onSubmit={submit} className="grid gap-3">
        <DatabaseNotice>Until then, silence the alert in the service that receives it.</DatabaseNotice>
        <SelectField label="Scope" value={scope.label} onChange={setLabel} hint={isForLocks ? LOCK_HINT : undefined}>
          <Options of={scopes.map((each) => [each.label, each.label])} />
        </SelectField>
        {isForLocks && scope.value === undefined && (
          <TextField
            label={field === "pattern" ? "Pattern" : "Lock name"}
            hint={field === "pattern" ? "Redis glob, such as orders:*" : "Exact name, or with * for any text"}
            value={name}
            onChange={setName}
            required
            spellCheck={false}
            className="font-mono"
          />
        )}
        {existing.length > 0 && (
          <p>
            Already silenced until <ClockTime at={Math.max(...existing.map(({ until }) => until))} />.{" "}
            <Link href="/alerts" onClick={closeOverlay} className="text-accent underline">
              View silences
            </Link>
          </p>
        )}
        <SelectField label="Duration" value={durationMs} onChange={(ms) => setDurationMs(Number(ms))}>
          <Options of={DURATIONS_MS.map((ms) => [ms, formatDuration(ms)])} />
        </SelectField>
        <TextField
          label="Reason"
          hint="Optional. Recorded in the audit log."
          value={reason}
          onChange={setReason}
          maxLength={500}
        />
        <Problem text={problem} />
        <DialogActions>
          <CloseButton>Cancel</CloseButton>
          <Button type="submit" look="primary" disabled={isBusy}>
            Silence
          </Button>
        </DialogActions>
      </form>
    </Dialog>
  );
}
