import { expect, test } from "vitest";
import { listAuditFields } from "@/components/history/audit-fields";
import { type AuditEntry, auditEntryFor } from "@/lib/contract";
import { concealName } from "@/lib/locks";
import { TraceHarms, toWarning } from "@/lib/locks/diagnose/waits/trace-harms";

const AT = 1_800_000_000_000;
const NAME = "lock:charge";
/** The stored format. Later versions must still read it. */
const STORED = {
  resource: NAME,
  at: AT,
  finding: {
    kind: "deleted_by_other",
    level: "harm",
    clients: [null],
    others: [null],
    count: 1,
    variant: "refused",
    items: ["DEL"],
  },
};
const CONCEALED = "A client deleted the keys of another client, and then held the lock at the same time.";

const entryOf = (harm: unknown) => ({ action: "lock.traced", target: NAME, details: { harm } }) as AuditEntry;

function read(stored: readonly unknown[], now = AT, harms = new TraceHarms()) {
  for (const each of stored) harms.note(entryOf(each));
  return toWarning(harms.find(NAME), now, true);
}

test("a stored finding is a warning for an hour, also under a hashed name", () => {
  const warning = { kind: "deleted_by_other", at: AT, text: CONCEALED, fix: expect.stringContaining("sends DEL") };
  expect(read([STORED], AT + 3_600_000)).toEqual(warning);
  expect(read([{ ...STORED, resource: "", nameHash: "dc4ce4125996b650" }])).toEqual(warning);
  expect(concealName(STORED)).toEqual({ ...STORED, resource: "", nameHash: "dc4ce4125996b650" });
  expect(read([STORED], AT + 3_600_001)).toBeNull();
});

test("only a later trace disproves a finding, in whichever order the entries arrive", () => {
  const healthy = (at: number) => ({ resource: NAME, at, finding: null });
  expect(read([STORED, healthy(AT + 1)])).toBeNull();
  expect(read([healthy(AT + 1), STORED])).toBeNull();
  expect(read([STORED, healthy(AT - 1), undefined, "malformed"])).not.toBeNull();
});

test("a kind of a later version gives no warning", () => {
  expect(read([{ ...STORED, finding: { kind: "later", level: "harm" } }])).toBeNull();
});

test("the console that ran the trace keeps its labels, for those who may see them", () => {
  const harms = new TraceHarms();
  harms.add({ ...STORED, finding: { ...STORED.finding, level: "harm", clients: ["10.0.0.12"], others: ["billing"] } });
  expect(read([STORED], AT, harms)?.text).toContain("10.0.0.12 deleted the keys of billing");
  expect(toWarning(harms.find(NAME), AT, false)?.text).toBe(CONCEALED);
});

test("the audit log withholds a name that is hidden now, and History shows the kind", () => {
  const served = auditEntryFor({ clusters: null }, { ...entryOf(STORED), target: "hashed" }, () => false);
  expect(JSON.stringify(served)).not.toContain(NAME);
  expect(listAuditFields({ harm: STORED })).toMatchObject([{ label: "Harm", lines: ["deleted by other"] }]);
  expect(listAuditFields({ harm: { ...STORED, finding: null } })).toMatchObject([{ lines: ["none"] }]);
});

test.each([
  [{ kind: "unchecked_delete", variant: "expired", count: 2 }, /After its own TTL had run out/],
  [{ kind: "unchecked_delete", variant: "overwritten", count: 2 }, /Without holding that key/],
  [{ kind: "overwritten_by_other" }, /both could work at once/],
])("a stored harm of the kind %o keeps its cause", (finding, says) => {
  const warning = read([{ ...STORED, finding: { ...finding, level: "harm" } }]);
  expect(`${warning?.text} ${warning?.fix}`).toMatch(says);
});
