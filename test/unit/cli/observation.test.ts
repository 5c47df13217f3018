import { expect, test } from "vitest";
import { deferToRecordedIssue } from "@/lib/cli/observation";
import { createHold, type HoldRecord } from "@/lib/contract";
import { lockDetail } from "../../support/fakes/view-fixtures";

const lock = lockDetail();
const issue = { evidence: ["queue_stalled"], verdict: "held", status: "blocking", severity: "warning", from: 1 };
const record = (over = {}) =>
  ({
    ...createHold(lock.resource, lock.holder?.fingerprint ?? null, 1),
    conditions: [{ ...issue, until: null }],
    ...over,
  }) as HoldRecord;

test("a command gives no all-clear for a hold with an issue that a console has recorded", () => {
  expect(deferToRecordedIssue(lock, record()).advice).toMatchObject({
    action: "investigate",
    reason: expect.stringContaining("queue_stalled"),
  });
});

test.for([{ fingerprint: "another" }, { end: "released" }, { conditions: [{ ...issue, until: 2 }] }])(
  "a record with %j changes nothing",
  (over) => expect(deferToRecordedIssue(lock, record(over))).toBe(lock),
);
