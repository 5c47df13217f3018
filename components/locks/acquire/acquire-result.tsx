import { CircleCheck, CircleDashed, CircleX } from "lucide-react";
import { useState } from "react";
import { getLockPath, readableKey } from "@/lib/contract";
import { type AcquireAnswer, useHeldLocks } from "@/lib/web";
import { Button } from "../../ui/button";
import { CopyButton } from "../../ui/copy-button";
import { CloseButton, DialogActions } from "../../ui/dialog";
import { ButtonLink } from "../../ui/link";
import { closeOverlay } from "../../ui/overlay";
import { WrappingName } from "../../ui/resource-name";
import { HeldLockControls } from "./held-lock-controls";
import { type HeldState, useHeldStates } from "./use-held-state";
import { VotesTable } from "./votes-table";

type Props = { readonly answer: AcquireAnswer; readonly onAgain: () => void };

const LOOKS = {
  held: { icon: CircleCheck, color: "text-ok", background: "bg-ok-soft" },
  failed: { icon: CircleX, color: "text-bad", background: "bg-bad-soft" },
  neutral: { icon: CircleDashed, color: "text-ink", background: "bg-track" },
} as const;

/** The votes and, after success, the token, which is shown only here. It follows the lock to its end. */
export function AcquireResult({ answer, onAgain }: Props) {
  const { lock } = answer;
  const held = useHeldLocks().find(({ token }) => token === lock?.token);
  const [state] = useHeldStates(held === undefined ? [] : [held]);
  // The tab forgets a lock soon after its end, and with it the reason.
  const [ending, setEnding] = useState<string | null>(null);
  if (state !== undefined && (state.kind === "ended") === (ending === null))
    setEnding(state.kind === "ended" ? `Ended: ${state.why}` : null);
  const isOver = lock !== null && (state === undefined || state.kind === "ended");
  const { icon: Icon, color, background } = LOOKS[lock === null ? "failed" : chooseLook(state)];
  const tries = answer.attempts === 1 ? "" : ` after ${answer.attempts} attempts`;
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] gap-4">
      <div role="status" className={`wrap-anywhere rounded-lg px-3.5 py-3 ${background}`}>
        <p className={`flex items-center gap-2 font-semibold ${color}`}>
          <Icon aria-hidden className="size-4 shrink-0" />
          {lock === null ? (
            `Acquire failed${tries}`
          ) : (
            <span>
              Acquired{" "}
              <span className="font-mono">
                <WrappingName text={lock.resources.map(readableKey).join(", ")} />
              </span>
              {describeVotes(answer.votes)}
              {tries}
            </span>
          )}
        </p>
        {answer.reason !== null && <p className="mt-1">{answer.reason}</p>}
        {isOver && <p className="mt-1">{ending ?? "No longer held."}</p>}
      </div>
      {lock !== null && (
        <>
          <div className="min-w-0">
            <p className="font-semibold">
              Token{" "}
              <span className="font-normal text-mute">· Shown only once. Anyone with it can release the lock.</span>
            </p>
            <p className="flex items-center gap-1">
              <code className="break-all">{lock.token}</code>
              <CopyButton text={lock.token} what="token" />
            </p>
          </div>
          {lock.fencingToken !== null && (
            <p>
              <span className="font-semibold">Fencing token</span> <code>{lock.fencingToken}</code>
              <CopyButton text={String(lock.fencingToken)} what="fencing token" />
            </p>
          )}
          {held !== undefined && !isOver && <HeldLockControls held={held} onEnd={() => undefined} />}
        </>
      )}
      <VotesTable votes={answer.votes} />
      <DialogActions>
        {lock === null ? (
          <Button look="primary" onClick={onAgain}>
            Edit and retry
          </Button>
        ) : (
          <ButtonLink href={getLockPath(lock.id)} onClick={closeOverlay}>
            View lock
          </ButtonLink>
        )}
        <CloseButton autoFocus>Close</CloseButton>
      </DialogActions>
    </div>
  );
}

/** Green only while the lock is known to be held. */
function chooseLook(state: HeldState | undefined): keyof typeof LOOKS {
  if (state?.kind === "lost" || state?.kind === "presumed_lost") return "failed";
  return state?.kind === "held" ? "held" : "neutral";
}

/** " on 3 of 5 nodes"; empty for a single node. */
function describeVotes(votes: AcquireAnswer["votes"]): string {
  const granted = votes.filter(({ vote }) => vote === "granted");
  return votes.length > 1 ? ` on ${granted.length} of ${votes.length} nodes` : "";
}
