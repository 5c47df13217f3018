import { expect, test } from "vitest";
import { SILENT } from "@/lib/engine/redis/connection/cause";
import { NodeLimits } from "@/lib/engine/redis/connection/node-limits";
import { faultsOf, grantRefusal } from "@/lib/engine/redis/health/condition";
import { durabilityOf, NO_FACTS } from "@/lib/engine/redis/health/facts";
import { healthyOutlook } from "../../../support/locks/outlook";

test("a silent node has the same fault before and after its connection is given up", () => {
  const faults = [
    { isOpen: true, silentForMs: 957, cause: SILENT },
    { isOpen: false, silentForMs: 0, cause: SILENT },
  ].map((locks) => faultsOf(healthyOutlook({ locks }))[0]);
  expect(new Set(faults)).toEqual(new Set(["No response: check whether it is paused, overloaded or partitioned."]));
});

test("a fault spells a setting as Redis does", () => {
  const facts = { ...healthyOutlook().facts, evictionPolicy: "allkeys-lru", memoryMax: 1 };
  expect(faultsOf(healthyOutlook({ facts }))).toEqual([expect.stringMatching(/^maxmemory-policy is allkeys-lru/)]);
});

test("a node that does not let its user in would grant nothing", () => {
  const { facts } = healthyOutlook();
  const refusal = "NOAUTH Authentication required.";
  expect(grantRefusal({ facts: { ...facts, refusal }, denial: null })).toMatch(
    /^NOAUTH.*check the username and password/,
  );
  expect(
    grantRefusal({ facts: { ...facts, refusal: "NOPERM this user has no permissions" }, denial: null }),
  ).toBeNull();
});

test("a node that syncs nothing while it writes a snapshot may lose votes in a crash, whatever appendfsync says", () => {
  const facts = { ...NO_FACTS, isAppendOnly: true };
  const reply = (during: string) =>
    ({ kind: "answer", value: ["no-appendfsync-on-rewrite", during, "appendfsync", "always"] }) as const;
  expect([durabilityOf(facts, reply("no")), durabilityOf(facts, reply("yes"))]).toEqual(["1", "0"]);
});

test("a node is slow when no time limit can allow for much more, not when its round trips vary", () => {
  const faultsAt = (roundTripsMs: readonly number[], limits = new NodeLimits()) => {
    for (const [index, roundTripMs] of roundTripsMs.entries()) limits.measured(roundTripMs, index * 500);
    return faultsOf(healthyOutlook({ limits, roundTripMs: roundTripsMs.at(-1) ?? null }));
  };
  expect(faultsAt([...Array<number>(20).fill(100), 180, 180])).toEqual([]);
  expect(faultsAt([600])).toEqual([expect.stringMatching(/^Slow: latency 600ms, timeout 1000ms/)]);
  expect(faultsAt([30], new NodeLimits(50))).toEqual([expect.stringMatching(/^Slow: .* timeout 50ms.*nodeTimeoutMs/)]);
});
