import { CircleCheck, CircleX } from "lucide-react";
import { getLockPath } from "@/lib/contract";
import { type AcquireAnswer, useHeldLocks } from "@/lib/web";
import { Button } from "../../ui/button";
import { CopyButton } from "../../ui/copy-button";
import { CloseButton, DialogActions } from "../../ui/dialog";
import { ButtonLink } from "../../ui/link";
import { closeOverlay } from "../../ui/overlay";
import { HeldLockControls } from "./held-lock-controls";
import { VotesTable } from "./votes-table";

type Props = { readonly answer: AcquireAnswer; readonly onAgain: () => void };

/** The votes and, after success, the token, which is shown only here. */
export function AcquireResult({ answer, onAgain }: Props) {
  const { lock } = answer;
  const held = useHeldLocks().find(({ token }) => token === lock?.token);
  const tries = answer.attempts === 1 ? "" : ` after ${answer.attempts} attempts`;
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] gap-4">
      <div role="status" className={`rounded-lg px-3.5 py-3 ${lock === null ? "bg-bad-soft" : "bg-ok-soft"}`}>
        <p className={`flex items-center gap-2 font-semibold ${lock === null ? "text-bad" : "text-ok"}`}>
          {lock === null ? <CircleX aria-hidden className="size-4" /> : <CircleCheck aria-hidden className="size-4" />}
          {lock === null ? `Acquire failed${tries}` : `Acquired${tries}`}
        </p>
        {answer.reason !== null && <p className="wrap-anywhere mt-1">{answer.reason}</p>}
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
          {held === undefined ? (
            <p className="text-mute">No longer held.</p>
          ) : (
            <HeldLockControls held={held} onEnd={() => undefined} />
          )}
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
