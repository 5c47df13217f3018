import { quorumOf } from "@/lib/engine/core";
import { selectDeciding, type ViewContext } from "../../observe/context";
import type { LockRow } from "./row";
import type { RowGroups } from "./row-groups";

/** The number of confirmed locks that were held when a quorum of nodes became unreadable. It outlasts their keys. */
export class HeldBeforeOutage {
  /** By the family that the locks had then; null outside such an outage. */
  byFamily: ReadonlyMap<string, number> | null = null;

  /** Counts at the start of an outage, and forgets the counts at its end. */
  update(groups: RowGroups, nodes: readonly { readonly node: string }[], context: ViewContext): void {
    const deciding = selectDeciding(nodes, context);
    const silent = deciding.filter(({ node }) => context.isSilent?.(node));
    if (silent.length < quorumOf(deciding.length)) this.byFamily = null;
    else this.byFamily ??= countByFamily(groups);
  }
}

function countByFamily(groups: RowGroups): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const { first, size } of groups.list())
    if (first.confirmedBy !== null && mayBeHeld(first))
      counts.set(first.family, (counts.get(first.family) ?? 0) + size);
  return counts;
}

export function mayBeHeld({ verdict, wasNotHeld, revoked }: LockRow): boolean {
  return !revoked && (verdict === "held" || verdict === "at_risk" || (verdict === "possibly_held" && !wasNotHeld));
}
