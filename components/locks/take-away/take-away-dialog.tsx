import { useState } from "react";
import { type LockDetail, readableKey } from "@/lib/api/contract";
import type { TakeAwayVerb } from "@/lib/web";
import { refreshLock, type Timed } from "@/lib/web";
import { Dialog } from "../../ui/dialog";
import { tokensOf } from "../pips";
import { TakeAwaySteps } from "./take-away-steps";

const DESCRIPTIONS: Readonly<Record<TakeAwayVerb, string>> = {
  revoke: "The holder can no longer extend the lock, and nobody else gets it before its time is up.",
  "force-expire": "Deletes the lock on every node now, even if its holder is still working.",
};

type Props = {
  readonly lock: Timed<LockDetail>;
  /** Null = closed. */
  readonly verb: TakeAwayVerb | null;
  readonly onVerb: (verb: TakeAwayVerb | null) => void;
};

/** Revokes or frees a lock after showing the consequences. */
export function TakeAwayDialog({ lock, verb, onVerb }: Props) {
  const [round, setRound] = useState(0);
  if (verb === null) return null;
  const { id, resource, nodes, holder } = lock;
  const lookAgain = async () => {
    await refreshLock(id);
    setRound(round + 1);
  };
  return (
    <Dialog
      title={
        <>
          {verb === "revoke" ? "Revoke" : "Force-expire"} <code className="break-all">{readableKey(resource)}</code>
        </>
      }
      description={DESCRIPTIONS[verb]}
      onOpenChange={() => onVerb(null)}
    >
      {/* The steps keep the token that was seen when they were mounted. A new key starts them again. */}
      <TakeAwaySteps
        key={`${verb} ${round}`}
        verb={verb}
        lock={lock}
        tokens={tokensOf(nodes, holder?.fingerprint ?? null)}
        onLookAgain={() => void lookAgain()}
      />
    </Dialog>
  );
}
