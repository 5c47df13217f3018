import { screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { Toaster } from "sonner";
import { afterEach, expect, it, vi } from "vitest";
import { DiscoveryPanel } from "@/components/discovery/discovery-panel";
import { describeCandidates } from "@/components/overview/candidates";
import { PossibleRows } from "@/components/overview/possible-rows";
import { codedIdOf, type ReviewGroup } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { causeList, clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function groupOf(pattern: string, likelihood: ReviewGroup["likelihood"]): ReviewGroup {
  return { pattern, likelihood, keys: 2, recent: 0, evidence: [], examples: [] };
}

/** @returns the patterns of the saved rules */
function open(warned: string | null, refused: string | null = null, isOverview = false): ReadonlySet<string> {
  const saved = new Set<string>();
  const listRules = () => ({
    rules: Array.from(saved, (pattern) => ({ id: pattern, pattern, kind: "locks" })),
    warning: null,
  });
  const groups = [
    groupOf("invoice", "likely"),
    groupOf("printer", "likely"),
    groupOf("u", "unclear"),
    groupOf("sess", "data"),
  ];
  Element.prototype.setPointerCapture ??= vi.fn();
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /rules": () => [listRules()],
    "GET /review": () => [{ readAt: 0, groups, moreGroups: 0 }],
    "GET /rules/preview": ({ query }) => {
      const warnings = query.get("pattern") === warned ? ["This rule would also confirm 9 keys."] : [];
      return [{ confirmed: 0, possible: 2, examples: [], replaces: null, warnings, notes: [] }];
    },
    "POST /rules": ({ body: { pattern } }) => {
      if (pattern === refused) return [{ code: "internal", message: "It broke.", requestId: "r-1" }, 500];
      saved.add(String(pattern));
      return [listRules()];
    },
    ...Object.fromEntries(
      groups.map(({ pattern }) => [`DELETE /rules/${pattern}`, () => [saved.delete(pattern) && listRules()] as const]),
    ),
  });
  show(
    <>
      {isOverview ? <PossibleRows groups={groups} /> : <DiscoveryPanel />}
      <Toaster />
    </>,
  );
  return saved;
}

const confirm = async (): Promise<void> => userEvent.click(await screen.findByText("Confirm 2 families"));

it("confirms the likely patterns together, and undoes them together", async () => {
  const saved = open(null);
  await confirm();
  await screen.findByText("4 possible locks confirmed.");
  expect([...saved]).toEqual(["invoice", "printer"]);
  await userEvent.click(screen.getByText("Undo"));
  await waitFor(() => expect(saved.size).toBe(0));
});

it("hides only the families that the user ticked, and not the preselected ones", async () => {
  const saved = open(null);
  await screen.findByText("Confirm 2 families");
  const hide = (): HTMLElement => screen.getByRole("button", { name: /^Mark as not locks/ });
  expect(hide().getAttribute("aria-disabled")).toBe("true");
  await userEvent.click(screen.getByText("Probably data: 1 family"));
  await userEvent.click(screen.getByRole("checkbox", { name: "Select sess" }));
  expect(hide().textContent).toBe("Mark as not locks: 1 family");
  await userEvent.click(hide());
  await screen.findByText("2 possible locks hidden. No key was changed.");
  expect([...saved]).toEqual(["sess"]);
});

it("on the Overview, one click confirms the likely patterns, an unclear one needs its own, and data is not offered", async () => {
  const saved = open(null, null, true);
  await userEvent.click(screen.getByRole("button", { name: /^Confirm 2 likely families/ }));
  await waitFor(() => expect([...saved]).toEqual(["invoice", "printer"]));
  await userEvent.click(screen.getByTitle("Mark u as locks"));
  await waitFor(() => expect([...saved]).toEqual(["invoice", "printer", "u"]));
  expect(screen.queryByText("sess")).toBeNull();
});

it("counts the families that may be locks, and not the keys of data", () => {
  const data = { ...groupOf("csrf:*", "data"), keys: 100 };
  const groups = [groupOf("a", "likely"), groupOf("b", "likely"), groupOf("c", "unclear"), data];
  expect(describeCandidates({ readAt: 0, groups, moreGroups: 0 }, 106)).toBe("3 key patterns may be locks");
  expect(describeCandidates({ readAt: 0, groups: [data], moreGroups: 0 }, 100)).toBeNull();
});

it("saves nothing before a warning is answered", async () => {
  const saved = open("invoice");
  await confirm();
  await screen.findByText("This rule would also confirm 9 keys.");
  expect(saved.size).toBe(0);
  await userEvent.click(screen.getByText("Save 1 rule without warnings"));
  await waitFor(() => expect([...saved]).toEqual(["printer"]));
});

it("says so when only some rules were saved", async () => {
  open(null, "printer");
  await confirm();
  expect((await screen.findByText(/^Only 1 of 2 rules were saved/)).textContent).toContain("It broke.");
});

it("names a possible lock with a sign of trouble", () => {
  stubApi({ "GET /cluster": () => [clusterOf()] });
  const examples = [
    { id: "a", resource: "job:1", pathId: codedIdOf("job:1"), sign: "accessed" },
    { id: "b", resource: "job:2", pathId: codedIdOf("job:2"), sign: null },
  ] as const;
  show(<PossibleRows groups={[{ ...groupOf("job:*", "unclear"), examples: [...examples] }]} />);
  expect(screen.getByRole("link", { name: "job:1" }).parentElement?.textContent).toMatch(/^job:1 Another client/);
});

it("says what the scan covered and found when there is nothing to review", async () => {
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /causes": () => [{ ...causeList([]), confirmed: 12 }],
    "GET /review": () => [{ readAt: 0, groups: [], moreGroups: 0 }],
  });
  show(<DiscoveryPanel />);
  await screen.findByText(/covered 5 of 5 nodes, and found 12 confirmed locks/);
});
