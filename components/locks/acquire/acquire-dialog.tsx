import { Plus } from "lucide-react";
import { type ReactNode, useEffect, useRef, useState } from "react";
import {
  type AcquireAnswer,
  type AcquireBody,
  type ApiError,
  acquireLock,
  asApiError,
  useCluster,
  useIsSingleNode,
} from "@/lib/web";
import { findAcquireBar } from "../../nodes/cluster-status";
import { Button } from "../../ui/button";
import { Dialog } from "../../ui/dialog";
import { openOverlay } from "../../ui/overlay";
import { useBlockedReason } from "../use-blocked-reason";
import { AcquireForm } from "./acquire-form";
import { AcquireResult } from "./acquire-result";
import { type AcquireRisk, findAcquireRisks } from "./acquire-risks";

type ButtonProps = {
  readonly children: ReactNode;
  readonly look?: "plain" | "primary";
  /** Name of the lock; without it the user enters names. */
  readonly resource?: string;
};

export function AcquireButton({ children, look = "plain", resource }: ButtonProps) {
  const cluster = useCluster().data;
  const blocked = useBlockedReason() ?? (cluster ? findAcquireBar(cluster) : null);
  const open = () => openOverlay(<AcquireDialog resource={resource ?? ""} isFixed={resource !== undefined} />);
  return (
    <Button look={look} disabledReason={blocked} onClick={open}>
      <Plus aria-hidden className="size-4" />
      {children}
    </Button>
  );
}

type Step =
  | { readonly kind: "asking" }
  | { readonly kind: "waiting" }
  | { readonly kind: "warned"; readonly risks: readonly AcquireRisk[] }
  | { readonly kind: "failed"; readonly error: ApiError }
  | { readonly kind: "answered"; readonly answer: AcquireAnswer };

type DialogProps = {
  /** Initial value. */
  readonly resource: string;
  /** The user cannot change the resource. */
  readonly isFixed?: boolean | undefined;
};

/** Acquires a lock and shows each node's vote. After closing, the lock is in the tray. */
export function AcquireDialog({ resource, isFixed = false }: DialogProps) {
  const [step, setStep] = useState<Step>({ kind: "asking" });
  const asked = useRef<AbortController | null>(null);
  // If the dialog closes first, the token of a lock acquired later would be lost.
  useEffect(() => () => asked.current?.abort(), []);
  const warned = step.kind === "warned" ? step.risks : [];
  const submit = async (body: AcquireBody) => {
    setStep({ kind: "waiting" });
    asked.current = new AbortController();
    const { signal } = asked.current;
    const risks = await findAcquireRisks(body);
    if (signal.aborted) return;
    if (risks.some(({ resource }) => !warned.some((shown) => shown.resource === resource)))
      return setStep({ kind: "warned", risks });
    try {
      setStep({ kind: "answered", answer: await acquireLock(body, signal) });
    } catch (cause) {
      setStep({ kind: "failed", error: asApiError(cause) });
    }
  };
  const isSingleNode = useIsSingleNode();
  const isAnswered = step.kind === "answered";
  return (
    <Dialog
      title="Acquire a lock"
      description={isSingleNode ? "Succeeds if no other client holds it." : "Succeeds if a quorum of nodes grants it."}
    >
      {isAnswered && <AcquireResult answer={step.answer} onAgain={() => setStep({ kind: "asking" })} />}
      {/* Stays mounted, so that "Edit and retry" keeps the input. */}
      <div hidden={isAnswered}>
        <AcquireForm
          resource={resource}
          isFixed={isFixed}
          isWaiting={step.kind === "waiting"}
          risks={warned}
          error={step.kind === "failed" ? step.error : null}
          onSubmit={(body) => void submit(body)}
        />
      </div>
    </Dialog>
  );
}
