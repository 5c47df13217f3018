import { expect, test } from "vitest";
import { getIssueLook, issueFacts, issueTitle } from "@/components/overview/issue-words";
import type { Issue } from "@/lib/contract";
import { listNodeIssues } from "@/lib/locks/diagnose/issues/node-issues";
import { causeOf, clusterOf } from "../../support/fakes/view-fixtures";

const waiting = { count: 10, longestMs: 40_000 };
const service = { name: "billing", processes: 20 };

test.each<[Partial<Issue>, string]>([
  [{ waiting }, "text-bad | stuck | 10 waiting for at least 40s · orders:42 | "],
  [
    { waiting, severity: "warning", blocking: true },
    "text-risk | blocking | 10 waiting for at least 40s · orders:42 | ",
  ],
  [
    { waiting, severity: "warning", blocking: true, evidence: ["clients_refused"] },
    "text-risk | blocking | 10 seen failing to acquire · orders:42 | ",
  ],
  [{ holderState: "disconnected", evidence: [] }, "text-bad | holder disconnected | orders:42 | "],
  [
    { holderState: "disconnected", evidence: ["connection_closed"] },
    "text-bad | connection closed | orders:42 | connection closed",
  ],
  [{ holderState: "renewing", evidence: [] }, "text-bad | stuck | orders:42 | "],
  [{ severity: "warning", evidence: ["stopped_renewing"] }, "text-risk | stuck | orders:42 | renewals stopped"],
  [
    { kind: "client", severity: "warning", service, locks: 20, names: "orders:*" },
    "text-risk | clients | orders:* | 20 locks held by 20 disconnected or unresponsive processes of billing",
  ],
])("the card of %j reads %s", (over, expected) => {
  const cause = causeOf({ evidence: ["queue_stalled"], ...over });
  const { color, word } = getIssueLook(cause);
  expect([color, word, issueTitle(cause), issueFacts(cause)].join(" | ")).toBe(expected);
});

test("the issue of a node that has restarted says so", () => {
  const faults = ["Restarted in the last 10 minutes: it may have lost locks."];
  const nodes = clusterOf().nodes.map((node) => (node.id === "c" ? { ...node, faults } : node));
  const titles = listNodeIssues(clusterOf({ nodes })).map(({ key: _, ...issue }) => issueTitle(causeOf(issue)));
  expect(titles).toEqual(["Node c · Restarted in the last 10 minutes"]);
});
