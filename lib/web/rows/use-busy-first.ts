import { useRef } from "react";
import type { FamilyList, FamilySummary } from "@/lib/contract";

/** Long enough that a job which runs every minute keeps its row. */
const IDLE_MS = 90_000;

/** The families in the server's order, except that those without an issue or a recent hold come last. */
export function useBusyFirst(list: FamilyList | undefined): readonly FamilySummary[] {
  const { families = [], readAt = 0 } = list ?? {};
  // `lastHeldAt` can fall back after a release, until the statistics include that hold.
  const busyAt = useRef<ReadonlyMap<string, number>>(new Map());
  busyAt.current = new Map(
    families.map(({ id, held, heldBeforeOutage = held, severity, lastHeldAt }) => [
      id,
      heldBeforeOutage > 0 || severity !== null ? readAt : Math.max(lastHeldAt ?? 0, busyAt.current.get(id) ?? 0),
    ]),
  );
  const isIdle = ({ id }: FamilySummary): boolean => readAt - (busyAt.current.get(id) ?? 0) > IDLE_MS;
  return families.toSorted((a, b) => Number(isIdle(a)) - Number(isIdle(b)));
}
