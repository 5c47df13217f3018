import { useState } from "react";
import type { HolderClient } from "@/lib/contract";
import { requestRelease, useCluster } from "@/lib/web";
import { formatProcess } from "../clients/client-identity";
import { lockWord } from "../ui/command-line";
import { CloseButton, Dialog, DialogActions } from "../ui/dialog";
import { ReasonedForm } from "../ui/reasoned-form";
import { ResourceName } from "../ui/resource-name";
import { useAct } from "../ui/use-act";
import { DatabaseNotice } from "./database-notice";
import { useBlockedReason } from "./use-blocked-reason";

const WAIT_MS = 5000;
const REASONS = ["job is hung", "deadlock", "blocks urgent work"];

const OUTCOMES = {
  released: { title: "Released", look: "bg-ok-soft" },
  expired: { title: "Release not confirmed", look: "bg-risk-soft" },
  still_held: { title: "Still held", look: "bg-risk-soft" },
  not_delivered: { title: "Not delivered", look: "bg-risk-soft" },
} as const;

/** The holder at the time the dialog was opened, so that the request never reaches its successor. */
interface ReleaseTarget {
  readonly id: string;
  readonly resource: string;
  readonly fingerprint: string;
  readonly label: string | null;
  readonly client: HolderClient;
}

export function RequestReleaseDialog({ id, resource, fingerprint, label, client }: ReleaseTarget) {
  const [result, setResult] = useState<Awaited<ReturnType<typeof requestRelease>> | null>(null);
  const { isBusy, problem, act } = useAct();
  const blocked = useBlockedReason(resource);
  const cluster = useCluster().data;
  const isProduction = cluster?.environment === "production";
  const outcome = result && OUTCOMES[result.mayHaveExpired ? "expired" : result.outcome];
  const send = async (reason: string) => setResult(await requestRelease(id, { fingerprint, reason, waitMs: WAIT_MS }));
  return (
    <Dialog
      title={
        <>
          Request release of <ResourceName name={resource} />
        </>
      }
      description="Interrupts the job: the holder is asked to stop, clean up and release the lock. If it was started with redlock-console run, it gets SIGTERM, then SIGKILL."
    >
      <p className="wrap-anywhere mb-4">
        Holder: <bdi className="font-semibold">{client.name}</bdi> on <bdi>{formatProcess(client)}</bdi>
        {label !== null && <span className="block text-mute">Label: {label}</span>}
      </p>
      <div role="status">
        {isBusy && <p className="mb-4 font-semibold">Waiting up to {WAIT_MS / 1000}s for the release…</p>}
        {result !== null && outcome !== null && (
          <p className={`rounded-lg px-3.5 py-3 ${outcome.look}`}>
            <b className="block font-semibold">{outcome.title}</b> {result.message}
          </p>
        )}
      </div>
      {result === null ? (
        <ReasonedForm
          hint="Sent to the holder and recorded in the audit log."
          confirmation={isProduction ? { expected: resource, what: "the lock's name" } : null}
          blocked={blocked ?? (isBusy ? "in progress" : null)}
          problem={problem}
          action={{ label: "Request release", look: "primary" }}
          templates={REASONS}
          commands={cluster?.databaseOutage ? [] : [["request-release", lockWord(resource), "--holder", fingerprint]]}
          retreat={isBusy ? "Close" : "Cancel"}
          onAct={(reason) => act(() => send(reason))}
        >
          <DatabaseNotice />
        </ReasonedForm>
      ) : (
        <DialogActions>
          <CloseButton look="primary" autoFocus>
            Done
          </CloseButton>
        </DialogActions>
      )}
    </Dialog>
  );
}
