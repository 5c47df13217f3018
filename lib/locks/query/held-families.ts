import { FAMILY_LOCKS_MAX, type FamilySummary, LOCK_STATUSES, PURPOSES, rankSeverity } from "@/lib/contract";
import { RecentMap } from "../common/recent-map";
import type { LockStore } from "../diagnose/lock-store";
import { mayBeHeld } from "../diagnose/rows/held-before-outage";
import type { LockRow } from "../diagnose/rows/row";
import type { RowGroup } from "../diagnose/rows/row-groups";
import { countStatuses } from "../diagnose/rows/status-counts";
import { compareAges, selectFirst } from "../diagnose/rows/traits";
import { toEpoch, type ViewContext } from "../observe/context";

const REMEMBERED_MAX = 1000;

type Traits = Pick<FamilySummary, "library" | "purpose">;

/** What the listed locks say about their family. */
export interface HeldFamily
  extends Traits,
    Pick<FamilySummary, "family" | "held" | "unconfirmed" | "problems" | "worst" | "statuses" | "status" | "severity">,
    Pick<FamilySummary, "heldBeforeOutage" | "oldestSince" | "isAgeLowerBound"> {
  /** The median duration of the family's normal holds, which excludes stuck ones; null without a baseline. */
  readonly normalMs: number | null;
  readonly oldestResource: string | undefined;
  /** The names of some of its locks: those with the worst issues first, then the oldest. */
  readonly resources: readonly string[];
}

/** Groups the confirmed locks by family. */
export class HeldFamilies {
  readonly #store: LockStore;
  /** The last known library and purpose of each family, since a family of short locks is free most of the time. */
  readonly #traits = new RecentMap<Traits>(REMEMBERED_MAX);

  constructor(store: LockStore) {
    this.#store = store;
  }

  /** One summary for each family. Families that were held only at an earlier call are included, with a count of 0. */
  summarize(nodes: readonly string[], context: ViewContext): HeldFamily[] {
    const { rows, holds } = this.#store;
    this.#store.freeLocks.assessAll(nodes, context);
    const confirmed = rows.groups.list().filter(({ first }) => first.confirmedBy !== null);
    const byFamily = new Map<string, RowGroup[]>(
      Map.groupBy(confirmed, ({ first }) => holds.families.find(first.family)),
    );
    const before = [...(this.#store.heldBeforeOutage.byFamily ?? [])];
    const heldBefore = Map.groupBy(before, ([family]) => holds.families.find(family));
    for (const [family] of [...this.#traits.entries(), ...heldBefore])
      if (!byFamily.has(family) && holds.families.find(family) === family) byFamily.set(family, []);
    return Array.from(byFamily, ([family, groups]) => {
      const count = (test: (row: LockRow) => boolean): number =>
        groups.reduce((sum, group) => sum + (test(group.first) ? group.rows.length : 0), 0);
      const sample = groups.flatMap((group) => group.sample);
      const [oldest] = selectFirst(sample.filter(mayBeHeld), 1, compareAges);
      const first = selectFirst(sample, FAMILY_LOCKS_MAX, compareUrgency);
      const [worst] = first;
      const known = this.#traits.get(family);
      const traits = {
        library: (worst && !worst.revoked ? toLibrary(worst) : null) ?? known?.library ?? null,
        purpose: worst?.purpose ?? known?.purpose ?? "mutex",
      };
      if (worst !== undefined) this.#traits.set(family, traits);
      const held = count(mayBeHeld);
      const wereHeld = heldBefore.get(family)?.reduce((sum, [, locks]) => sum + locks, 0) ?? 0;
      return {
        ...traits,
        family,
        held,
        heldBeforeOutage: wereHeld > held ? wereHeld : undefined,
        unconfirmed: count((row) => mayBeHeld(row) && row.verdict === "possibly_held"),
        problems: count(({ severity }) => severity !== null),
        status: worst?.status ?? "free",
        worst: count(({ status }) => status === worst?.status),
        severity: worst?.severity ?? null,
        statuses: countStatuses(groups),
        oldestSince: oldest?.firstSeenAt == null ? null : toEpoch(oldest.firstSeenAt, context),
        oldestResource: oldest?.resource,
        isAgeLowerBound: (oldest && !holds.factsOf(oldest.resource).isStartExact) || undefined,
        normalMs: holds.baselines.expectations.find(family, PURPOSES[traits.purpose].age).normal?.holdMs.p50 ?? null,
        resources: first.flatMap(({ resource, verdict }) => (verdict === "free" ? [] : resource)),
      };
    });
  }
}

function toLibrary({ recognition }: LockRow): Traits["library"] {
  return recognition && { id: recognition.id, label: recognition.label, confidence: recognition.confidence };
}

function compareUrgency(a: LockRow, b: LockRow): number {
  const byStatus = LOCK_STATUSES.indexOf(a.status) - LOCK_STATUSES.indexOf(b.status);
  return rankSeverity(a) - rankSeverity(b) || byStatus || compareAges(a, b);
}
