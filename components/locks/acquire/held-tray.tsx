"use client";

import { KeyRound } from "lucide-react";
import { type ReactNode, useEffect, useEffectEvent } from "react";
import { toast } from "sonner";
import { countOf, getLockPath, readableKey } from "@/lib/contract";
import { type HeldLock, heldLocks, useHeldEnd, useHeldLocks } from "@/lib/web";
import { Link } from "../../ui/link";
import { WrappingName } from "../../ui/resource-name";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { HeldLockControls } from "./held-lock-controls";
import { announceRelease } from "./release-button";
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
    const id = announce(() => {
      if (isCurrent) heldLocks.forget(held.token);
    });
    return () => {
      isCurrent = false;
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
  if (current.length === 0) return null;
  return (
    <section
      ref={publishHeight}
      aria-label="Held here"
      className="sticky bottom-0 z-20 border-line border-t bg-raised shadow-[0_-6px_20px_rgb(0_0_0/0.08)]"
    >
      {/* The key opens a collapsed tray when a lock is lost. */}
      <details key={lost.length} open className="mx-auto max-w-[1600px] px-4 py-2 md:px-6">
        <summary className="flex min-h-7 items-center gap-2 font-semibold text-[13px]">
          <KeyRound aria-hidden className={`size-4 ${states.some(isLost) ? "text-bad" : "text-ok"}`} />
          {summarize(states)}
          {others.length > 0 && (
            <span className="font-normal text-mute">· Closing this tab discards the token needed to release</span>
          )}
        </summary>
        <ul className="max-h-48 divide-y divide-line overflow-y-auto">
          {current.map((held) => (
            <TrayRow key={held.token} held={held} />
          ))}
        </ul>
      </details>
    </section>
  );
}

/** Toasts are shown above the tray. */
function publishHeight(tray: HTMLElement): () => void {
  const { style } = document.documentElement;
  const observer = new ResizeObserver(() => style.setProperty("--tray-height", `${tray.offsetHeight}px`));
  observer.observe(tray);
  return () => {
    observer.disconnect();
    style.removeProperty("--tray-height");
  };
}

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
      <HeldLockControls held={held} onEnd={(what) => announceRelease(held, what)} />
    </li>
  );
}
