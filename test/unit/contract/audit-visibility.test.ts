import { expect, test } from "vitest";
import { type AuditEntry, auditEntryFor } from "@/lib/contract";

test("the audit entry of an undo has holder IDs only for a reader who may see the key", () => {
  const details = { fingerprint: "271cacdc", fingerprints: ["271cacdc"] };
  const entry = { action: "lock.restored", target: "session:alice", details } as unknown as AuditEntry;
  expect(auditEntryFor({ clusters: null }, entry, () => false).details).toEqual({});
  expect(auditEntryFor({ clusters: null }, entry, () => true).details).toEqual(details);
});
