import { expect, it } from "vitest";
import { formatLockStatus } from "@/lib/contract";

it.each([
  ["stuck", "stuck", "held"],
  ["stuck (at risk)", "stuck", "at_risk"],
  ["no TTL (split)", "no_expiry", "split"],
  ["unknown", "possibly_held", "possibly_held"],
  ["possible lock", "possible", "leftover"],
] as const)("the label is %s for the status %s and the verdict %s", (label, status, verdict) => {
  expect(formatLockStatus({ status, verdict })).toBe(label);
});
