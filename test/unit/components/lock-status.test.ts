import { expect, it } from "vitest";
import { formatLockStatus } from "@/lib/contract";

type Facts = Parameters<typeof formatLockStatus>[0];

it.each<[string, Partial<Facts>]>([
  ["held", {}],
  ["revoked", { revoked: true }],
  ["stuck", { evidence: [{ kind: "held_long" }] }],
  ["stuck (at risk)", { verdict: "at_risk", evidence: [{ kind: "holder_disconnected" }] }],
  ["unusual TTL", { evidence: [{ kind: "held_long" }, { kind: "long_expiry" }] }],
  ["no TTL (split)", { verdict: "split", noExpiry: true }],
  ["leftover (split)", { verdict: "split", freeFromMs: 0 }],
  ["unknown", { verdict: "possibly_held", evidence: [{ kind: "held_long" }] }],
  ["possible lock", { certainty: "possible", noExpiry: true }],
  ["free", { certainty: "possible", verdict: "free" }],
])("the status is %s for %j", (status, facts) => {
  expect(formatLockStatus({ verdict: "held", noExpiry: false, freeFromMs: 1000, evidence: [], ...facts })).toBe(status);
});
