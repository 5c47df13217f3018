"use client";

import { KeyRound } from "lucide-react";
import { toast } from "sonner";
import { readableKey } from "@/lib/contract";
import { type HeldLock, useHeldLocks } from "@/lib/web";
import { Link } from "../../ui/link";
import { useWarningBeforeLeaving } from "../../ui/use-warning-before-leaving";
import { HeldLockControls } from "./held-lock-controls";
import { type HeldState, useHeldState, useHeldStates } from "./use-held-state";

/** Locks held by this tab, shown on every page, so that they can be released. */
export function HeldTray() {
  const locks = useHeldLocks();
  return locks.length === 0 ? null : <Tray locks={locks} />;
}

function Tray({ locks }: { readonly locks: readonly HeldLock[] }) {
  const held = useHeldStates(locks).filter(({ kind }) => kind !== "ended");
  return (
    <section
      aria-label="Held here"
      className="sticky bottom-0 z-20 border-line border-t bg-raised shadow-[0_-6px_20px_rgb(0_0_0/0.08)]"
    >
      <details open={held.length > 0} className="mx-auto max-w-[1600px] px-4 py-2 md:px-6">
        <summary className="flex min-h-7 items-center gap-2 font-semibold text-[13px]">
          <KeyRound aria-hidden className={`size-4 ${held.length > 0 ? "text-ok" : "text-mute"}`} />
          {countOf(held)}
          {held.length < locks.length && <span className="text-bad">· {locks.length - held.length} ended</span>}
          {held.length > 0 && (
            <span className="font-normal text-mute">· Closing this tab discards the token needed to release</span>
          )}
        </summary>
        <ul className="max-h-48 divide-y divide-line overflow-y-auto">
          {locks.map((held) => (
            <TrayRow key={held.token} held={held} />
          ))}
        </ul>
      </details>
    </section>
  );
}

/** @param held states of the locks that have not ended */
function countOf(held: readonly HeldState[]): string {
  if (held.length === 0) return "No locks held";
  const isSure = held.every(({ kind }) => kind === "held");
  return `You ${isSure ? "" : "may "}hold ${held.length === 1 ? "1 lock" : `${held.length} locks`}`;
}

function TrayRow({ held }: { readonly held: HeldLock }) {
  useWarningBeforeLeaving(useHeldState(held).kind !== "ended");
  return (
    <li className="grid items-center gap-x-4 gap-y-1 py-2 md:grid-cols-[minmax(0,1fr)_minmax(0,2fr)]">
      <span className="min-w-0 truncate">
        <Link
          href={`/locks/${held.id}`}
          className="inline-block min-h-6 py-0.5 font-mono underline-offset-4 hover:underline"
        >
          {held.resources.map(readableKey).join(", ")}
        </Link>
        {held.note !== null && <span className="text-mute"> · {held.note}</span>}
      </span>
      <HeldLockControls
        held={held}
        onEnd={(what) =>
          toast(what, {
            description: <span className="line-clamp-2 break-all">{held.resources.map(readableKey).join(", ")}</span>,
          })
        }
      />
    </li>
  );
}
