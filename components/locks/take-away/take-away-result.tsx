import { CircleCheck, TriangleAlert } from "lucide-react";
import type { ApiError, TakeAwayVerb } from "@/lib/web";
import { Button } from "../../ui/button";
import { CloseButton, DialogActions } from "../../ui/dialog";
import { Consequences, OldHolder } from "./consequences";
import type { TakeAwayAnswer } from "./take-away";

const HEADLINES = {
  expired: "Force-expired on every node that had the key.",
  revoked: "Revoked: the holder can no longer extend.",
  partial: "Done only in part.",
  none: "Nothing was changed.",
} as const;

type Props = {
  readonly verb: TakeAwayVerb;
  /** Result of the dry run. */
  readonly preview: TakeAwayAnswer;
  readonly result: TakeAwayAnswer;
};

export function TakeAwayResult({ verb, preview, result }: Props) {
  const { outcome, nodes } = result.answer;
  const others = othersIn(preview);
  const kept = othersIn(result).filter((node) => others.includes(node));
  const changed = othersIn(result).filter((node) => !others.includes(node));
  const isDone = (outcome === "expired" && kept.length === 0) || outcome === "revoked";
  const unreached = nodes.filter((node) => node.result === "unreachable").map(({ node }) => node);
  return (
    <div className="grid grid-cols-[minmax(0,1fr)] gap-4">
      <div role="status" className={`rounded-lg px-3.5 py-3 ${isDone ? "bg-ok-soft" : "bg-risk-soft"}`}>
        <p className={`flex items-center gap-2 font-semibold ${isDone ? "text-ok" : "text-risk"}`}>
          {isDone ? <CircleCheck aria-hidden className="size-4" /> : <TriangleAlert aria-hidden className="size-4" />}
          {outcome === "expired" && kept.length > 0 ? "Force-expired, but only of this token." : HEADLINES[outcome]}
        </p>
        {unreached.length > 0 && (
          <p className="mt-1">
            {unreached.join(", ")} could not be reached. A key there keeps others out until it expires; look at the lock
            again when the node is back.
          </p>
        )}
        {kept.length > 0 && (
          <p className="mt-1">
            {kept.join(", ")} {kept.length === 1 ? "has" : "have"} another key, as was said before: it was left alone
            and still keeps others out there. To remove it as well, free the lock again.
          </p>
        )}
        {changed.length > 0 && (
          <p className="mt-1">
            {changed.join(", ")} had another token by then: the lock changed hands there and was left alone.
          </p>
        )}
      </div>
      <Consequences given={result} />
      <OldHolder given={result} verb={verb} />
      <p className="text-mute">Recorded in the audit, with your reason and every node's answer.</p>
      <DialogActions>
        <CloseButton look="primary">Done</CloseButton>
      </DialogActions>
    </div>
  );
}

/** Nodes that had another token than the chosen one. */
function othersIn({ answer }: TakeAwayAnswer): string[] {
  return answer.nodes.filter(({ result }) => result === "changed").map(({ node }) => node);
}

type TroubleProps = { readonly error: ApiError; readonly onLookAgain: () => void };

/** Why the lock was not revoked or freed. */
export function TakeAwayTrouble({ error, onLookAgain }: TroubleProps) {
  const hasChanged = error.code === "lock_changed";
  return (
    <div>
      <div role="alert" className={`rounded-lg px-3.5 py-3 ${hasChanged ? "bg-risk-soft" : "bg-bad-soft"}`}>
        <p className={`font-semibold ${hasChanged ? "text-risk" : "text-bad"}`}>
          {hasChanged ? "The lock has changed since you looked." : error.message}
        </p>
        <p className="mt-1">
          {hasChanged ? `${error.message} ` : ""}
          {error.nextStep}
        </p>
        {error.requestId !== null && <p className="mt-1 text-[13px] text-mute">Request {error.requestId}</p>}
      </div>
      <DialogActions>
        <CloseButton>Close</CloseButton>
        {error.code !== "layout_refused" && error.code !== "read_only" && (
          <Button look="primary" onClick={onLookAgain}>
            {hasChanged || error.code === "not_recorded" ? "Look at it as it is now" : "Try again"}
          </Button>
        )}
      </DialogActions>
    </div>
  );
}
