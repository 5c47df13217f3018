import { expect, test } from "vitest";
import { type Advice, type Evidence, isStuck } from "@/lib/contract";
import { type AdviceFacts, advise, adviseGroup } from "@/lib/locks/problems/advice";
import { HELD_SPECS, lockView, type ReadingSpec } from "../../support/fakes/view-fixtures";

function lock(kinds: Evidence["kind"][], more: Partial<AdviceFacts> = {}, specs = HELD_SPECS): AdviceFacts {
  const evidence = kinds.map((kind) => ({ kind, text: "", numbers: {} }));
  return { ...lockView("held", specs), evidence, lastRenewedAt: null, mayNotBeLock: false, ...more };
}

const A: ReadingSpec = ["aaaaaaaa", 60_000];
const B: ReadingSpec = ["bbbbbbbb", 60_000];
const hung = lock(["held_long", "queue_stalled"], { lastRenewedAt: 1 });
const client = { id: "c1", name: "worker", host: "web-1", pid: 7, status: "unknown", statusSince: 0 } as const;
const unchecked = { holder: { fingerprint: "aaaaaaaa", label: null, client } };
const split = (last: ReadingSpec): AdviceFacts => lock(["minority"], { verdict: "split" }, [A, A, B, B, last]);

test.each<[string, Advice["action"], boolean, AdviceFacts]>([
  ["an ordinary lock", "none", false, lock([])],
  ["a long job with a long TTL", "investigate", false, lock(["long_expiry", "held_long", "never_renewed"])],
  ["a key without a TTL", "investigate", false, lock(["no_expiry", "held_long"], { noExpiry: true })],
  ["a holder that stopped renewing", "investigate", true, lock(["stopped_renewing"], { lastRenewedAt: 1 })],
  ["a lock about to expire", "wait", true, lock(["stopped_renewing"], { freeFromMs: 3000 })],
  ["a long hold without waiters", "investigate", true, lock(["held_long"], { lastRenewedAt: 1 })],
  ["a stalled queue without a baseline", "investigate", true, lock(["queue_stalled"], { lastRenewedAt: 1 })],
  ["a long renewed hold with waiters", "revoke", true, { ...hung, freeFromMs: 3000 }],
  ["a key that may not be a lock", "investigate", true, { ...hung, mayNotBeLock: true }],
  ["a long hold before rules are loaded", "investigate", true, { ...hung, rulesUnavailable: true }],
  ["a split lock before rules are loaded", "investigate", false, { ...split("-"), rulesUnavailable: true }],
  ["a revoked lock", "wait", false, lock([], { revoked: true })],
  ["a holder that cannot be checked on one node", "investigate", false, lock([], unchecked, [A, A, A, A, "?"])],
  ["a lock in an outage", "wait", false, lock(["held_long"], { verdict: "possibly_held" }, [A, A, "?", "?", "?"])],
  ["a split lock", "force_expire", false, split("-")],
  ["a split lock with a silent node", "investigate", false, split("?")],
  ["a split lock beside other data", "investigate", false, split("!")],
])("%s: advice %s, stuck %s", (_name, action, stuck, facts) => {
  const check = action === "revoke" || action === "force_expire" ? expect.any(String) : null;
  expect(advise(facts)).toMatchObject({ action, check });
  expect(isStuck(facts)).toBe(stuck);
});

test("nodes that did not respond are told apart from nodes that disagree", () => {
  const explain = (...specs: ReadingSpec[]): string => advise(lock([], { verdict: "at_risk" }, specs)).reason;
  expect(explain(A, A, A, "?", "?")).toBe("Some nodes did not respond or could not be read. Restore them first.");
  expect(explain(A, A, A, B, "?")).toMatch(/did not respond.*other nodes do not all report the same key/);
  expect(explain(A, A, A, "-", "-")).toMatch(/^The nodes do not all report the same key/);
});

test("nodes that agree are not said to disagree when some of their votes do not count", () => {
  const facts = lock([], { verdict: "at_risk" }, [A, A, A, A, A]);
  const nodes = facts.nodes.map((node, index) => ({ ...node, quarantined: index < 2 }));
  expect(advise({ ...facts, nodes }).reason).toMatch(/^The nodes agree, but not all of their votes count/);
});

test("a group gets destructive advice only if each of its locks does", () => {
  const group = [{ resource: "a" }, { resource: "b" }];
  expect(adviseGroup(group, () => advise(hung))?.action).toBe("revoke");
  expect(adviseGroup(group, (name) => advise(name === "a" ? hung : lock(["held_long"])))?.action).toBe("investigate");
});
