import { screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { Toaster } from "sonner";
import { afterEach, expect, it } from "vitest";
import { LockSection } from "@/components/locks/detail/lock-section";
import { getSeriesPattern } from "@/components/overview/issue-words";
import { OverviewSection } from "@/components/overview/overview-section";
import { EditRuleButton } from "@/components/rules/rule-buttons";
import { codedIdOf, type LockDetail, type Rule, type RulePreview } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { causeList, causeOf, clusterOf, HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const SETTINGS = { kind: "locks", expectedHoldMs: 5000, runbookUrl: "https://wiki.example.com/jobs" } as const;
const RULE: Rule = { id: "r1", pattern: "jobs:*", author: "ann", time: 1, ...SETTINGS };
const ADVICE: LockDetail["advice"] = {
  action: "investigate",
  reason: "The TTL may be too short.",
  check: null,
  buttons: ["expire"],
};
const ITEM = { id: "jobs%3A1", resource: "jobs:1", pathId: codedIdOf("jobs:1"), fingerprint: null };
const EXPIRING = causeOf({ kind: "expiring", severity: "warning", names: "jobs:*", items: [ITEM] });

/** @returns the bodies of the saved rules */
function serve(preview: Partial<RulePreview>, lock?: LockDetail): () => unknown[] {
  const requests = stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /locks/job": () => [lock],
    "GET /locks/jobs%3A1": () => [
      lock ??
        lockDetail(lockView("free", ["-", "-", "-", "-", "-"], { resource: "jobs:1" }), {
          advice: ADVICE,
        }),
    ],
    "GET /causes": () => [causeList([EXPIRING])],
    "GET /rules/preview": () => [
      { confirmed: 1, possible: 0, examples: [], replaces: null, warnings: [], notes: [], ...preview },
    ],
    "POST /rules": ({ body }) => [{ rules: [{ ...RULE, ...body }], warning: null }],
  });
  return () => requests.filter(({ method }) => method === "POST").map(({ body }) => body);
}

const press = async (name: string): Promise<void> => userEvent.click(await screen.findByRole("button", { name }));

async function markExpected(name: RegExp): Promise<void> {
  await press("This is expected");
  await userEvent.click(await screen.findByRole("menuitem", { name }));
}

it("a free lock shows why it is expiring, and its menu saves a rule for its exact name that keeps the wider rule's settings", async () => {
  const lock = lockDetail(lockView("free", ["-", "-", "-", "-", "-"], { resource: "jobs:[1]" }), {
    ...{ status: "expiring", severity: "warning", rule: RULE },
    evidence: [{ kind: "expiring", text: "9 of the last 10 holds expired.", numbers: {} }],
    advice: ADVICE,
    diagnosis: { headline: "9 of the last 10 holds expired", facts: [] },
  });
  const listSaved = serve({}, lock);
  show(<LockSection id="job" resource={lock.resource} />);
  await screen.findByText("9 of the last 10 holds expired");
  expect(screen.getByRole("region", { name: "Status" }).textContent).toContain("expires unreleased");
  expect(screen.getByRole("region", { name: "Issue" }).textContent).toContain("The TTL may be too short.");
  await markExpected(/^Left to expire on purpose/);
  await waitFor(() => expect(listSaved()).toEqual([{ pattern: "jobs:\\[1\\]", intent: "expire", ...SETTINGS }]));
});

it("on a lock whose whole pattern is expiring, the rule is for the pattern", async () => {
  const evidence = [{ kind: "expiring", text: "9 of the last 90 holds of jobs:* expired.", numbers: {} } as const];
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: ITEM.resource }), {
    severity: "warning",
    id: ITEM.id,
    evidence,
    advice: ADVICE,
  });
  const listSaved = serve({}, lock);
  show(<LockSection id="job" resource={lock.resource} />);
  await markExpected(/^Left to expire on purpose/);
  await waitFor(() => expect(listSaved()).toMatchObject([{ pattern: "jobs:*", intent: "expire" }]));
});

it("a blocking lock can be declared a leader's", async () => {
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }), {
    status: "blocking",
    severity: "warning",
    advice: { ...ADVICE, buttons: ["leader"] },
  });
  const listSaved = serve({}, lock);
  show(<LockSection id="job" resource="job" />);
  await markExpected(/^This is a leader/);
  await waitFor(() => expect(listSaved()).toMatchObject([{ pattern: "job", intent: "leader" }]));
});

it("the answer to a pattern's issue merges into its rule, and Undo restores that rule", async () => {
  const listSaved = serve({ replaces: RULE });
  expect(getSeriesPattern(EXPIRING)).toBe("jobs:*");
  show(
    <>
      <OverviewSection />
      <Toaster />
    </>,
  );
  await markExpected(/^Left to expire on purpose/);
  await userEvent.click(await screen.findByRole("button", { name: "Undo" }));
  await screen.findByText("Rule restored: jobs:*");
  expect(listSaved()).toEqual([
    { pattern: "jobs:*", intent: "expire", ...SETTINGS },
    { pattern: "jobs:*", ...SETTINGS },
  ]);
});

it("a new rule whose preview warns is not saved before a review", async () => {
  const listSaved = serve({ warnings: ["Matches keys that do not look like locks."] });
  show(<OverviewSection />);
  await markExpected(/^Left to expire on purpose/);
  await screen.findByText("Matches keys that do not look like locks.");
  expect(screen.getByLabelText<HTMLSelectElement>("Purpose (optional)").value).toBe("expire");
  expect(listSaved()).toEqual([]);
});

it("editing a rule keeps its intent", async () => {
  const listSaved = serve({ replaces: RULE });
  show(<EditRuleButton rule={{ ...RULE, intent: "leader" }} />);
  await userEvent.click(await screen.findByRole("button", { name: "Edit rule…" }));
  await userEvent.click(await screen.findByRole("button", { name: "Save rule" }));
  await waitFor(() => expect(listSaved()).toEqual([{ pattern: "jobs:*", intent: "leader", ...SETTINGS }]));
});

it("a lock without a key shows its advice and is not called available while a queue blocks it", async () => {
  const lock = lockDetail(lockView("free", ["-", "-", "-", "-", "-"]), {
    advice: { action: "wait", reason: "No key, but the lock is not available.", check: null },
    heldForAtLeastMs: 0,
    freeFromMs: 0,
    nextChance: { inMs: 900_000, text: "The fair lock queue is headed by 4 waiters." },
  });
  serve({}, lock);
  show(<LockSection id="job" resource={lock.resource} />);
  await press("Is it blocking something?");
  expect((await screen.findByRole("region", { name: "Advice" })).textContent).toContain("not available");
  expect(screen.getByRole("region", { name: "Facts" }).textContent).toMatch(/headed by 4.*Available in 1\d/);
});

it("a rule is saved after its check if Enter comes at once, and without a trailing space", async () => {
  const listSaved = serve({});
  show(<EditRuleButton rule={RULE} />);
  await press("Edit rule…");
  await userEvent.type(await screen.findByLabelText("Pattern"), "x {Enter}");
  await waitFor(() => expect(listSaved()).toMatchObject([{ pattern: "jobs:*x" }]), { timeout: 10_000 });
});
