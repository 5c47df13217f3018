"use client";

import { ChevronUp, KeyRound } from "lucide-react";
import { type ReactNode, useEffect, useEffectEvent, useState } from "react";
import { toast } from "sonner";
import { countOf, getLockPath, readableKey } from "@/lib/contract";
import { type HeldLock, heldLocks, useHeldEnd, useHeldLocks } from "@/lib/web";
import { Link } from "../../ui/link";
import { publishHeight } from "../../ui/publish-height";
import { WrappingName } from "../../ui/resource-name";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { HeldLockControls } from "./held-lock-controls";
import { announceOutcome } from "./release-button";
import { type HeldState, useHeldState, useHeldStates } from "./use-held-state";

const END_NOTICE_MS = 15_000;

/** Locks held by this tab, shown on every page, so that they can be released. A lost one stays until it is dismissed. */
export function HeldTray() {
  const locks = useHeldLocks();
  return locks.length === 0 ? null : (
    <>
      {locks.map((held) => (
        <EndNotice key={held.token} held={held} />
      ))}
      <Tray locks={locks} />
    </>
  );
}

/** Looks for the end of a lock, and says why it has left the tray. Its token is kept until the notice closes, in case the nodes show the lock again. */
function EndNotice({ held }: { readonly held: HeldLock }): ReactNode {
  const state = useHeldState(held);
  useHeldEnd(held, findDoubt(held, state));
  const isBack = held.end !== undefined && state.kind === "held";
  useEffect(() => {
    if (isBack) heldLocks.setEnd(held.token, undefined);
  }, [isBack, held.token]);
  const why = state.kind === "ended" ? state.why : null;
  const announce = useEffectEvent((onClose: () => void) =>
    toast(
      <span className="line-clamp-2 wrap-anywhere">
        <WrappingName text={held.resources.map(readableKey).join(", ")} />
      </span>,
      { description: `Ended: ${why}`, duration: END_NOTICE_MS, onAutoClose: onClose, onDismiss: onClose },
    ),
  );
  // One notice for one end, although its reason changes when the keys expire just after the validity.
  const hasEnded = why !== null;
  useEffect(() => {
    if (!hasEnded) return;
    let isCurrent = true;
    const forget = (): void => {
      if (isCurrent) heldLocks.forget(held.token);
    };
    const id = announce(forget);
    // The tab stores its locks, so the next page that it loads would repeat the notice.
    window.addEventListener("pagehide", forget);
    return () => {
      isCurrent = false;
      window.removeEventListener("pagehide", forget);
      toast.dismiss(id);
    };
  }, [held.token, hasEnded]);
  return null;
}

function findDoubt({ keepAlive }: HeldLock, state: HeldState): Parameters<typeof useHeldEnd>[1] {
  if (state.kind === "gone" || state.kind === "lost") return "gone";
  // The console records only the loss of a lock that it extends. Of several resources, the page follows only the first.
  return keepAlive && (state.kind !== "held" || state.extension !== "confirmed") ? "unconfirmed" : null;
}

function Tray({ locks }: { readonly locks: readonly HeldLock[] }) {
  const states = useHeldStates(locks);
  const lost = locks.filter((_, index) => states[index]?.kind === "lost");
  const others = locks.filter((held, index) => states[index]?.kind !== "ended" && !lost.includes(held));
  const current = [...lost, ...others];
  useWarningBeforeLeaving(others.length > 0);
  const lostCount = states.filter(isLost).length;
  const [isOpen, setIsOpen] = useOpenOnLoss(lostCount);
  const warning = findWarning(states);
  if (current.length === 0) return null;
  return (
    <section
      ref={publishTrayHeight}
      aria-label="Held here"
      className="sticky bottom-0 z-20 border-line border-t bg-raised shadow-[0_-6px_20px_rgb(0_0_0/0.08)]"
    >
      <details
        open={isOpen}
        onToggle={(event) => setIsOpen(event.currentTarget.open)}
        className="group mx-auto max-w-[1600px] px-4 md:px-6"
      >
        <summary className="flex min-h-9 items-center gap-2 text-[13px]">
          <KeyRound aria-hidden className={`size-4 shrink-0 ${lostCount > 0 ? "text-bad" : "text-ok"}`} />
          <b className={`font-semibold ${lostCount > 0 ? "text-bad" : ""}`}>{summarize(states)}</b>{" "}
          {warning !== null && <span className="text-risk">{warning}</span>}
          <ChevronUp aria-hidden className="size-4 shrink-0 text-mute group-open:rotate-180" />
        </summary>
        <ul className="max-h-48 divide-y divide-line overflow-y-auto">
          {current.map((held) => (
            <TrayRow key={held.token} held={held} />
          ))}
        </ul>
        {others.length > 0 && (
          <p className="pb-2 text-[13px] text-mute">Closing this tab discards the token needed to release.</p>
        )}
      </details>
    </section>
  );
}

/** The tray starts closed. Each loss opens it, because the holder has to stop its work. */
function useOpenOnLoss(lostCount: number): readonly [boolean, (isOpen: boolean) => void] {
  const [isOpen, setIsOpen] = useState(false);
  const [seenCount, setSeenCount] = useState(0);
  if (lostCount !== seenCount) {
    setSeenCount(lostCount);
    if (lostCount > seenCount) setIsOpen(true);
  }
  return [isOpen, setIsOpen];
}

/** Toasts are shown above the tray. */
const publishTrayHeight = publishHeight("--tray-height");

function isLost({ kind }: HeldState): boolean {
  return kind === "lost" || kind === "presumed_lost";
}

function summarize(states: readonly HeldState[]): string {
  const lost = states.filter(isLost);
  const held = states.filter((state) => state.kind !== "ended" && !isLost(state));
  const parts = [
    lost.length > 0 &&
      `${countOf(lost.length, "lock")} ${lost.every(({ kind }) => kind === "lost") ? "" : "presumed "}lost`,
    held.length > 0 &&
      `You ${held.every(({ kind }) => kind === "held") ? "" : "may "}hold ${countOf(held.length, "lock")}`,
  ];
  return parts.filter(Boolean).join(" · ");
}

/** The warnings of the rows, the most urgent first. */
const WARNINGS: readonly (readonly [text: string, applies: (state: HeldState) => boolean])[] = [
  ["not fully released", ({ kind }) => kind === "releasing"],
  ["with unknown validity", ({ kind }) => kind === "unknown"],
  ["cannot be extended", (state) => state.kind === "held" && state.lacksQuorum === true],
  ["with an unconfirmed extension", (state) => state.kind === "held" && state.extension === "overdue"],
];

/** The warning that stays in view while the tray is closed, such as "2 cannot be extended". */
function findWarning(states: readonly HeldState[]): string | null {
  for (const [text, applies] of WARNINGS) {
    const count = states.filter(applies).length;
    if (count > 0) return `${count} ${text}`;
  }
  return null;
}

function TrayRow({ held }: { readonly held: HeldLock }) {
  return (
    <li className="grid items-center gap-x-4 gap-y-1 py-2 md:grid-cols-[minmax(0,1fr)_minmax(0,2fr)]">
      <span className="min-w-0 truncate">
        <Link
          href={getLockPath(held.id)}
          className="inline-block min-h-6 py-0.5 font-mono underline-offset-4 hover:underline"
        >
          {held.resources.map(readableKey).join(", ")}
        </Link>
        {held.note !== null && <span className="text-mute"> · {held.note}</span>}
      </span>
      <HeldLockControls held={held} onEnd={(what) => announceOutcome(held, what)} />
    </li>
  );
}
