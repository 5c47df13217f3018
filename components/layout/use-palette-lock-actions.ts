import { Ban, Hand, List, LockOpen } from "lucide-react";
import { readableKey } from "@/lib/contract";
import { useLocksNamed } from "@/lib/web";
import { listQuickActions } from "../locks/quick-actions";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { getLockLook } from "../locks/verdicts";
import { useGoTo } from "../ui/link";
import { bestByName, type PaletteEntry, parseActionQuery } from "./palette-entries";

const LOCKS_MAX = 6;
const ICONS = { "request-release": Hand, "force-expire": LockOpen, revoke: Ban } as const;

export function buildSearchPath(name: string): string {
  return name === "" ? "/locks" : `/locks?q=${encodeURIComponent(name)}`;
}

/** Entries for a query such as "unlock orders:42". Without a name, confirmed locks are offered, issues first. */
export function useLockActionEntries(query: string): readonly PaletteEntry[] {
  const parsed = parseActionQuery(query);
  const locks = useLocksNamed(parsed?.name ?? query);
  const blocked = useBlockedReason();
  const goTo = useGoTo();
  if (parsed === null) return [];
  const entries = bestByName(locks, parsed.name)
    // The results of the previous query stay until the new ones arrive.
    .filter(({ certainty }) => parsed.name !== "" || certainty === "confirmed")
    .slice(0, LOCKS_MAX)
    .flatMap((lock) =>
      listQuickActions(lock)
        .filter(({ kind }) => parsed.kinds.includes(kind))
        .map(
          ({ kind, label, disabledReason, open }): PaletteEntry => ({
            id: `${kind} ${lock.id}`,
            label: `${label} ${readableKey(lock.resource)}`,
            icon: ICONS[kind],
            note: getLockLook(lock).word,
            disabledReason: blocked ?? disabledReason,
            run: open,
          }),
        ),
    );
  return [
    ...entries,
    {
      id: "action list",
      label: "Force-expire or revoke from the lock list",
      icon: List,
      run: () => goTo(buildSearchPath(parsed.name)),
    },
  ];
}
