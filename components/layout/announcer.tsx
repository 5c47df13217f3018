"use client";

import { useEffect, useRef, useState } from "react";
import { type LockState, readableKey } from "@/lib/contract";
import { type LockPage, useIsMuted, useLockPage } from "@/lib/web";
import { isRaceWinner, VERDICT_LOOKS } from "../locks/verdicts";

/** Shortest time between two announcements, so that a screen reader can read other text. */
const QUIET_MS = 5000;
const NAMED_MAX = 2;

/** Live region that names locks whose verdict has changed. */
export function Announcer() {
  const page = useLockPage();
  const isMuted = useIsMuted();
  const before = useRef<ReadonlyMap<string, LockState["verdict"]> | null>(null);
  const pending = useRef<string[]>([]);
  const [text, setText] = useState("");
  useEffect(() => {
    if (page === undefined) return;
    if (before.current !== null) pending.current.push(...verdictChanges(before.current, page));
    before.current = new Map([...page.known].map(([id, lock]) => [id, getShownVerdict(lock)]));
  }, [page]);
  useEffect(() => {
    if (isMuted) return;
    const timer = setInterval(() => {
      const changes = pending.current.splice(0);
      if (changes.length > 0) setText(summary(changes));
    }, QUIET_MS);
    return () => clearInterval(timer);
  }, [isMuted]);
  return (
    <p aria-live="polite" className="sr-only">
      {isMuted ? "" : text}
    </p>
  );
}

/** New and released locks are left out, because there are too many of them. */
export function verdictChanges(
  before: ReadonlyMap<string, LockState["verdict"]>,
  { known }: Pick<LockPage, "known">,
): string[] {
  return [...known.values()].flatMap((lock) => {
    const { id, status, resource, certainty } = lock;
    const verdict = getShownVerdict(lock);
    const was = before.get(id);
    return was === undefined || was === verdict || (certainty === "possible" && verdict !== "free")
      ? []
      : [`${readableKey(resource)} is now ${status === "lost" ? status : VERDICT_LOOKS[verdict].word}`];
  });
}

function getShownVerdict(lock: LockState): LockState["verdict"] {
  return isRaceWinner(lock) ? "held" : lock.verdict;
}

function summary(changes: readonly string[]): string {
  const rest = changes.length - NAMED_MAX;
  const named = changes.slice(0, NAMED_MAX).join("; ");
  return rest > 0 ? `${named}; and ${rest} more changed status` : named;
}
