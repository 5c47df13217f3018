import type { ReactNode } from "react";
import {
  ageOf,
  extendLock,
  formatCountdown,
  type HeldLock,
  heldLocks,
  releaseLock,
  useConnection,
  useOwnTicking,
} from "@/lib/web";
import { Badge } from "../../ui/badge";
import { Button } from "../../ui/button";
import { useAct } from "../../ui/use-act";
import { BarAt, barStep } from "../validity-bar";
import { type HeldState, useHeldState } from "./use-held-state";

type Props = {
  readonly held: HeldLock;
  /** Called with a message after a release, because this component is removed then. */
  readonly onEnd: (what: string) => void;
};

export const EXTENDED = {
  extended: "Extended.",
  lost: "Extend failed: the lock was lost.",
  unknown: "Extension not confirmed: too few responses. Validity is unchanged.",
} as const;

export const RELEASED = {
  released: "Released.",
  expired: "Already expired.",
  lost: "Another client holds it now. Its lock is unchanged.",
  unknown: "Release not confirmed: too few responses. Retry, or let it expire.",
} as const;

const STOP_WORK = "Stop the work that it protects.";
const VOTE_WORDS: Readonly<Record<string, string>> = {
  missing: "no key",
  refused: "another value",
  unreachable: "no reply",
};

export function HeldLockControls({ held, onEnd }: Props) {
  const state = useHeldState(held);
  const { isBusy, problem: message, act } = useAct();
  const extend = async () => EXTENDED[(await extendLock(held)).outcome];
  const release = async () => {
    const sentence = RELEASED[(await releaseLock(held)).outcome];
    onEnd(sentence);
    return sentence;
  };
  const isOver = state.kind === "ended" || state.kind === "lost";
  const lacksQuorum = state.kind === "held" && state.lacksQuorum;
  const disabledReason = useConnection().staleBecause ?? (isBusy ? "in progress" : null);
  return (
    <div className="grid gap-1.5">
      <div className="flex flex-wrap items-center gap-x-3 gap-y-2">
        <HeldClock held={held} state={state} />
        {state.kind === "held" && state.extension === "confirmed" && <Badge>kept alive by the console</Badge>}
        {state.kind === "held" && state.extension === "overdue" && (
          <span className="text-risk">extension not confirmed</span>
        )}
        {lacksQuorum && <span className="text-risk">cannot be extended</span>}
        <span className="ml-auto flex gap-2">
          {isOver ? (
            <Button size="small" onClick={() => heldLocks.forget(held.token)}>
              Dismiss
            </Button>
          ) : (
            <>
              {!lacksQuorum && state.kind !== "releasing" && (
                <Button size="small" disabledReason={disabledReason} onClick={() => act(extend)}>
                  Extend
                </Button>
              )}
              <Button size="small" disabledReason={disabledReason} onClick={() => act(release)}>
                Release
              </Button>
            </>
          )}
        </span>
      </div>
      <p role="status" className="text-[13px] text-mute empty:hidden">
        {isOver ? null : message}
      </p>
    </div>
  );
}

function HeldClock({ held, state }: { readonly held: HeldLock; readonly state: HeldState }) {
  switch (state.kind) {
    case "checking":
    case "gone":
      return <span className="text-mute">Checking…</span>;
    case "releasing":
      return <b>Release incomplete: do not rely on this lock</b>;
    case "unknown":
      return (
        <span>
          <b className="text-unk">Validity unknown:</b> {state.why}
        </span>
      );
    case "presumed_lost":
      return (
        <span role="alert" className="min-w-40 flex-1">
          <b className="text-bad">Presumed lost:</b> neither its validity nor an extension is confirmed ({state.why}).{" "}
          {STOP_WORK}
        </span>
      );
    case "lost":
      return <Lost {...state} />;
    case "ended":
      return <span className="font-semibold">Ended: {state.why}</span>;
    case "held":
      return <HeldTime remainingMs={state.remainingMs} takenAt={state.takenAt} fullMs={held.ttlMs} />;
    default:
      return state satisfies never;
  }
}

function Lost({ why, votes }: Extract<HeldState, { readonly kind: "lost" }>): ReactNode {
  const groups = Array.from(
    Map.groupBy(votes, ({ vote }) => VOTE_WORDS[vote] ?? vote),
    ([word, own]) => `${own.map(({ node }) => node).join(", ")}: ${word}`,
  );
  return (
    <span role="alert" className="wrap-anywhere min-w-40 flex-1">
      <b className="text-bad">Lost.</b> {why} {STOP_WORK}{" "}
      <span className="block text-[13px] text-mute">{groups.join(" · ")}</span>
    </span>
  );
}

type TimeProps = Omit<Extract<HeldState, { readonly kind: "held" }>, "kind"> & { readonly fullMs: number };

/** Also counts down while the console cannot be reached, because the validity does not depend on it. */
function HeldTime({ remainingMs, takenAt, fullMs }: TimeProps) {
  const leftMs = useOwnTicking((now) => {
    return remainingMs === null ? null : Math.max(0, Math.floor((remainingMs - ageOf({ takenAt }, now)) / 100) * 100);
  });
  const full = { remainingMs, fullMs };
  return (
    <span className="flex min-w-40 flex-1 items-center gap-3">
      <BarAt step={barStep(full, (remainingMs ?? 0) - (leftMs ?? 0))} {...full} />
      <span role="timer" aria-live="off" className="whitespace-nowrap font-semibold">
        {leftMs === null ? "no TTL" : formatCountdown(leftMs)}
      </span>
    </span>
  );
}
