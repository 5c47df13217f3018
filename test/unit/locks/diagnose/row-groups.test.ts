import { expect, test, vi } from "vitest";
import type { Rule } from "@/lib/contract";
import { SeededRandom } from "@/lib/engine/testing";
import { Issues } from "@/lib/locks/diagnose/issues/issues";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import { RowGroups } from "@/lib/locks/diagnose/rows/row-groups";
import { HeldFamilies } from "@/lib/locks/query/held-families";
import { PossibleLocks } from "@/lib/locks/query/review/review";
import { LockRules } from "@/lib/locks/recognize/rules";
import { clusterNode, clusterOf, NODE_IDS } from "../../../support/fakes/view-fixtures";
import { runs } from "../../../support/soak";
import { contextAt, statesAt } from "./lock-store-rig";

const NAMES = Array.from({ length: 2000 }, (_, id) => `${["mail", "session", "report"][id % 10] ?? "order"}:${id}`);
/** `T` and `U` are tokens with a TTL. */
const READINGS = [
  ...Array<string>(12).fill("T T T T T"),
  "- - - - -",
  "- - - - -",
  "U U U U U",
  "t t t t t",
  "T T T T -",
  "T T T - ?",
  "T T U U -",
  "T T - - ?",
];
const CLUSTERS = [
  clusterOf(),
  clusterOf({
    nodes: NODE_IDS.map((id) => clusterNode(id, id === "e" ? { state: "down", voting: false } : {})),
    voting: 4,
    canLose: 1,
  }),
];

const SEEDS = [1, 2, 3].slice(0, runs(1, 3));

test.each(SEEDS)("families, issues and the review equal a recount of every lock (seed %i)", (seed) => {
  const random = new SeededRandom(seed);
  const draw = (count: number): number => Math.floor(random.fraction() * count);
  const rules = new LockRules([{ pattern: "order:*", kind: "locks", expectedHoldMs: 2000 } as Rule]);
  const store = new LockStore({ listsEverything: true, maxTtlMs: null, rules });
  store.queues.measure = (name) => (name.endsWith("77") ? { count: 2, longestMs: name.length } : null);
  const possible = new PossibleLocks(store, rules);
  const kinds = new Set<string>();
  let now = 0;
  const judge = (name: string, text: string): void => {
    const end = now + 600_000 + draw(600_000);
    const holderLabel = draw(300) === 0 ? "worker-2" : "worker-1";
    const recognition = { id: "x", label: "x", confidence: "probable", locksOn: "majority", holderLabel } as const;
    const states = statesAt(now, text.replaceAll("T", `t@${end}`).replaceAll("U", `u@${end}`));
    store.judge(
      name,
      states.map((state) => ({ ...state, key: state.key && { ...state.key, recognition } })),
      contextAt(now),
    );
  };
  const summarize = () => ({
    families: new HeldFamilies(store)
      .summarize(NODE_IDS, contextAt(now))
      .sort((a, b) => a.family.localeCompare(b.family)),
    issues: CLUSTERS.flatMap((cluster) => new Issues(store).at(cluster, contextAt(now)).all()).map((issue) => ({
      ...issue.describe(12),
      acted: issue.describe(500).items,
      critical: issue.locks
        .slice(0, issue.locks.length - issue.warnings)
        .map(({ resource }) => resource)
        .sort(),
    })),
    review: possible
      .review({ role: "operator", patterns: null }, now)
      .groups.map(({ pattern, keys }) => `${pattern} ${keys}`)
      .sort(),
  });

  for (let round = 0; round < 12; round += 1) {
    for (let change = round % 3 === 0 ? 2500 : 30; change > 0; change -= 1) {
      now += 3;
      const name = NAMES[draw(NAMES.length)] as string;
      judge(name, name.startsWith("session") ? "T - - - -" : (READINGS[draw(READINGS.length)] as string));
    }
    if (round === 7) {
      now += 10;
      const flush = { kind: "flush", from: now, to: now, event: "flush", keptUntil: -1, unread: new Map() } as const;
      store.holds.noteDisruptions(
        NODE_IDS.map((node) => ({ ...flush, node })),
        now,
        now,
      );
      for (const name of NAMES.slice(0, 700)) judge(name, "- - - - -");
    }
    const kept = summarize();
    const singles = NAMES.flatMap((name) => {
      const [row, groups] = [store.rows.find(name), new RowGroups()];
      if (row !== undefined) groups.put(row, undefined);
      return groups.list();
    });
    const list = vi.spyOn(store.rows.groups, "list").mockReturnValue(singles);
    expect(kept).toEqual(summarize());
    list.mockRestore();
    for (const { kind } of kept.issues) kinds.add(kind);
  }
  expect([...kinds]).toEqual(expect.arrayContaining(["stuck", "lost", "nodes", "split", "no_expiry"]));
  expect(store.rows.groups.list().some(({ blocks }) => blocks.length > 1)).toBe(true);
});
