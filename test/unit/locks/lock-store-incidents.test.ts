import { beforeEach, expect, test } from "vitest";
import type { DoubleHolder } from "@/lib/contract";
import { IncidentLog, type NodeFacts } from "@/lib/locks";
import { LockStore } from "@/lib/locks/lock-store";
import { contextAt, statesAt } from "./lock-store-rig";

let facts: NodeFacts[];
let raised: DoubleHolder[];
let incidents: IncidentLog;
let store: LockStore;
beforeEach(() => {
  const quiet = { flushes: 0, completeUntil: 1000, clockOffsetMs: 0, roundTripMs: 1 };
  facts = [..."abcde"].map((node) => ({ ...quiet, node, runId: `${node}1` }));
  raised = [];
  incidents = new IncidentLog({ nodes: () => facts, since: 0 });
  incidents.onIncident((incident) => raised.push(incident));
  store = new LockStore({ listsEverything: true, maxTtlMs: null, incidents });
});

function judgeAt(now: number, text: string): void {
  incidents.tick(now, 5000 + now);
  store.judge("r", statesAt(now, text), contextAt(now), true);
}

test.for([
  { what: "the next holder's key", read: "?u@90000" },
  { what: "no key", read: "?-" },
])("a node that was restarted and shows $what before its word counts again", ({ read }) => {
  judgeAt(1000, "t@60000 t@60000 t@60000 - -");
  judgeAt(4000, "t@60000 t@60000 ?t@60000 - -");
  facts = facts.map((fact) => (fact.node === "c" ? { ...fact, runId: "c2" } : fact));
  // The others tell of the next holder, while c is still being read.
  judgeAt(4100, `t@60000 t@60000 ${read} u@90000 u@90000`);
  judgeAt(4200, "t@60000 t@60000 u@90000 u@90000 u@90000");
  judgeAt(4300, "t@60000 t@60000 u@90000 u@90000 u@90000");
  incidents.tick(7000, 12_000);
  expect(raised).toMatchObject([
    { first: { fingerprint: "t" }, second: { fingerprint: "u" }, cause: { kind: "restarted" } },
  ]);
});
