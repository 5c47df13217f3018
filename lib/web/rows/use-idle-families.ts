import { useRef } from "react";
import type { FamilyList } from "@/lib/contract";

const UNFOLDED_MAX = 5;
/** A name that is taken again and again would otherwise move the rows below it with every hold. */
const IDLE_MS = 30_000;

/**
 * The IDs of the families that share one row: those of one free name without an issue, if there are more than five.
 *
 * @param isFrozen no further row is folded
 */
export function useIdleFamilies(list: FamilyList | undefined, isFrozen: boolean): readonly string[] {
  const { families = [], readAt = 0 } = list ?? {};
  const before = useRef({ activeAt: new Map<string, number>(), folded: [] as readonly string[] });
  const activeAt = new Map(
    families.map(({ id, family, held, heldBeforeOutage = held, severity }) => [
      id,
      heldBeforeOutage > 0 || severity !== null || family.includes("*")
        ? readAt
        : (before.current.activeAt.get(id) ?? 0),
    ]),
  );
  const idle = [...activeAt].flatMap(([id, at]) => (readAt - at > IDLE_MS ? id : []));
  const kept = idle.filter((id) => before.current.folded.includes(id));
  before.current = { activeAt, folded: isFrozen || idle.length <= UNFOLDED_MAX ? kept : idle };
  return before.current.folded;
}
