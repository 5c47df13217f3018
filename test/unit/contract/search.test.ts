import { describe, expect, test } from "vitest";
import { type LockState, nodeMeant, searchedTest, seenForMs } from "@/lib/contract";
import { lockView } from "../locks/diagnose/lock-view";

const lock = lockView("orders:42", {
  verdict: "at_risk",
  holder: { fingerprint: "8f3a91c2", label: "WEB-01, pid 4711" },
  layout: { id: "redlock-hex", label: "node-redlock, redis-py or compatible", confidence: "probable" },
  readAt: 10_000_000,
  firstSeenAt: 10_000_000 - 2 * 3_600_000,
  remaining: [4000, 4500, null, null, null],
});

/** Whether a search finds a lock of the list. */
function finds(text: string, found: LockState): boolean {
  const { nodes } = found;
  const searched = {
    ...found,
    hasKeyOn: (name: string) =>
      nodes.some(({ node, reading }) => node === nodeMeant(name, nodes) && reading === "token"),
    remainingMs: () =>
      Math.max(...nodes.map(({ reading, remainingMs }) => (reading === "token" ? (remainingMs ?? Infinity) : 0))),
    ageMs: () => seenForMs(found),
  };
  return searchedTest({ q: text })(searched, null);
}

describe("a search", () => {
  test.each([
    "",
    "orders",
    "ORDERS:4",
    "orders:42",
    '"ders:4"',
    "verdict:at_risk",
    "verdict:at-risk,split",
    "verdict:at risk",
    "verdict:held,At Risk orders",
    'verdict:"at risk"',
    'Verdict:"split, at risk" orders',
    "holder:8f3a",
    "holder:web-01",
    "node:a",
    "node:A",
    "client:redlock-hex",
    "client:node-redlock",
    "ttl<5s",
    "ttl>4400ms",
    "age>1h",
    "age<3h",
    "orders verdict:at_risk node:b ttl<1m",
  ])("%s finds the lock", (text) => {
    expect(finds(text, lock)).toBe(true);
  });

  test.each([
    "stock",
    "verdict:held",
    "verdict:at riskless",
    '"verdict:at_risk"',
    "holder:1c77",
    "node:c",
    "client:redisson",
    "ttl<4s",
    "ttl>5s",
    "age<1h",
    "no-expiry",
    "revoked",
    "orders verdict:held",
    "ttl<soon",
  ])("%s does not", (text) => {
    expect(finds(text, lock)).toBe(false);
  });

  test("no-expiry finds a lock that never ends, whose time is longer than any", () => {
    const endless = lockView("x", { noExpiry: true, remaining: [Number.POSITIVE_INFINITY] });
    expect(finds("no-expiry", endless)).toBe(true);
    expect(finds("No-Expiry", endless)).toBe(true);
    expect(finds("ttl>9d", endless)).toBe(true);
  });

  test("means the node of exactly that name where two differ in capitals only", () => {
    const both = [{ node: "eu" }, { node: "EU" }, { node: "us" }];
    expect(["EU", "eu", "Eu", "US"].map((name) => nodeMeant(name, both))).toEqual(["EU", "eu", undefined, "us"]);
  });
});
