import { screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it, vi } from "vitest";
import { ActionDialog } from "@/components/locks/actions/action-dialog";
import { ActionResult } from "@/components/locks/actions/action-result";
import { confirmationFor } from "@/components/locks/actions/outcomes";
import { LocksSection } from "@/components/locks/list/locks-section";
import { Dialog } from "@/components/ui/dialog";
import type { LockList, LockState } from "@/lib/contract";
import type { BulkReport } from "@/lib/web";
import {
  type Answer,
  allowSkippingTime,
  clearBrowser,
  type SeenRequest,
  show,
  skipTime,
  stubApi,
} from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockDetail, lockList, lockView, NODE_IDS } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const orders = ["orders:1", "orders:2", "orders:3"].map((resource) => lockView("held", HELD_SPECS, { resource }));
const two = [["1c77d0ab", 9000], ["1c77d0ab", 9000], ["0f0f0f0f", 9000], ["0f0f0f0f", 9000], "-"] as const;
const split = lockView("split", two, { resource: "split:1" });
const foreign = lockView("possibly_held", ["!", "!", "!", "!", "!"], { resource: "hash:1" });

type Ending = "expired" | "lock_changed" | "layout_refused" | "stopping";

function answerTo({ body }: SeenRequest, endings: Readonly<Record<string, Ending>>): Answer {
  const items = (body.items as { resource: string }[]).map(({ resource }) => {
    const ending = endings[resource] ?? "expired";
    if (ending !== "expired") return { resource, answer: null, error: { code: ending, message: `because ${ending}` } };
    const nodes = NODE_IDS.map((node) => ({ node, result: "deleted", remainingMs: 20_000, reason: null }));
    const answer = {
      outcome: "expired",
      dryRun: body.dryRun,
      oldHolderMayActForMs: 20_000,
      freeFromMs: 0,
      nodes,
      holdId: `hold of ${resource}`,
    };
    return { resource, answer, error: null };
  });
  return [{ items }];
}

interface World {
  readonly locks?: readonly LockState[];
  readonly environment?: string;
  readonly dry?: Readonly<Record<string, Ending>>;
  readonly real?: Readonly<Record<string, Ending>>;
  /** Instead of `dry` and `real`. */
  readonly answer?: (request: SeenRequest) => Answer | Promise<Answer>;
}

/** @param q a part of names */
function answerOf(locks: readonly LockState[], q: string): LockList {
  const fitting = locks.filter(({ resource }) => resource.includes(q));
  return lockList(locks, { locks: fitting, total: fitting.length });
}

function open({ locks = orders, environment, dry = {}, real = {}, answer }: World = {}) {
  const seen = stubApi({
    "GET /cluster": () => [clusterOf({ environment: environment ?? null })],
    "GET /locks": ({ query }) => [answerOf(locks, query.get("q") ?? "")],
    "POST /locks/bulk/force-expire":
      answer ?? ((request) => answerTo(request, request.body.dryRun === true ? dry : real)),
    "GET /locks/orders%3A2": () => [lockDetail(orders[1])],
  });
  show(<LocksSection />);
  return () => seen.filter(({ method }) => method === "POST");
}

async function box(name: string | RegExp): Promise<HTMLInputElement> {
  return screen.findByRole<HTMLInputElement>("checkbox", { name });
}

async function choose(...resources: string[]) {
  for (const resource of resources) await userEvent.click(await box(`Select ${resource}`));
  await userEvent.click(screen.getByRole("button", { name: "Force-expire…" }));
  return within(await screen.findByRole("dialog"));
}

it("a bulk preview drops a lock whose holder changes, and never takes it back", async () => {
  allowSkippingTime();
  const refreshMs = 2100;
  const dry: Record<string, Ending> = {};
  const posts = open({ dry });
  const dialog = await choose("orders:1", "orders:2", "orders:3");
  await dialog.findByRole("button", { name: /^Force-expire 3/ });
  dry["orders:2"] = "lock_changed";
  await skipTime(refreshMs);
  await dialog.findByRole("button", { name: /^Force-expire 2/ });
  await skipTime(refreshMs);
  await waitFor(() => expect(posts().at(-1)?.body.items).toHaveLength(2));
});

it("a bulk preview folds the locks without a warning, and its button counts the others", async () => {
  open({ dry: { "orders:3": "lock_changed" } });
  const dialog = await choose("orders:1", "orders:2", "orders:3");
  await dialog.findByRole("button", { name: /^Force-expire 2/ });
  const listNames = () => dialog.getAllByRole("rowheader").map(({ textContent }) => textContent);
  expect(listNames()).toEqual(["orders:3"]);
  await userEvent.click(dialog.getByRole("button", { name: "Show 2 other locks" }));
  expect(listNames()).toEqual(["orders:3", "orders:1", "orders:2"]);
});

async function freeTwo() {
  const dialog = await choose("orders:1", "orders:2");
  await userEvent.type(await dialog.findByLabelText("Reason"), "worker crashed");
  await userEvent.type(dialog.getByLabelText(/to confirm/), "2");
  await userEvent.click(dialog.getByRole("button", { name: "Force-expire 2" }));
  return dialog;
}

describe("selecting locks", () => {
  it("counts what is selected, one by one and all at once, and forgets it on request", async () => {
    open();
    await userEvent.click(await box("Select orders:1"));
    expect(screen.getByText("1 selected")).toBeTruthy();
    const all = await box("Select all");
    expect(all.indeterminate).toBe(true);
    await userEvent.click(all);
    expect(await screen.findByText("3 selected")).toBeTruthy();
    await userEvent.click(screen.getByRole("button", { name: "Clear" }));
    expect((await box("Select orders:1")).checked).toBe(false);
    expect(screen.queryByRole("button", { name: "Force-expire…" })).toBeNull();
  });

  it("toggles the focused row with x, not while somebody types, and goes on with j from a box", async () => {
    open();
    await box("Select orders:1");
    await userEvent.keyboard("jx");
    expect((await box("Select orders:1")).checked).toBe(true);
    await userEvent.keyboard("x");
    expect((await box("Select orders:1")).checked).toBe(false);
    (await box("Select orders:1")).focus();
    await userEvent.keyboard("xj");
    expect((await box("Select orders:1")).checked).toBe(true);
    expect(document.activeElement?.textContent).toBe("orders:2");
    await userEvent.keyboard("/x");
    expect(await screen.findByText("No matching locks")).toBeTruthy();
    expect(screen.getByText("1 selected")).toBeTruthy();
  });

  it("leaves out what has no single token to compare with, and says why", async () => {
    // In the order of the server, with issues first. Otherwise the list replaces the rows within a second, to sort them.
    open({ locks: [split, foreign, ...orders] });
    const several = await box(/^Select split:1 \(unavailable: several tokens/);
    await userEvent.click(several);
    expect(several.checked).toBe(false);
    expect(several.getAttribute("aria-disabled")).toBe("true");
    await box(/^Select hash:1 \(unavailable: unrecognized key/);
    await userEvent.click(await box("Select all"));
    expect(await screen.findByText("3 selected")).toBeTruthy();
  });

  it("keeps what a filter hides, and says so", async () => {
    open();
    await userEvent.click(await box("Select all"));
    await screen.findByText("3 selected");
    await userEvent.type(screen.getByLabelText("Search locks"), "orders:1");
    expect(await screen.findByText(/2 not in view/)).toBeTruthy();
  });

  it("has its boxes on the cards of a narrow screen too", async () => {
    vi.stubGlobal("matchMedia", () => ({ matches: true, addEventListener() {}, removeEventListener() {} }));
    open();
    for (const { resource } of orders) await userEvent.click(await box(`Select ${resource}`));
    expect(await screen.findByText("3 selected")).toBeTruthy();
    expect(screen.queryByRole("table")).toBeNull();
  });
});

describe("force-expiring a selection", () => {
  it("runs dry first, asks for count and reason, and acts on the tokens that were selected", async () => {
    const posts = open();
    const dialog = await choose("orders:1", "orders:2");
    await dialog.findByText("Each lock: will be force-expired · delete on 5 nodes");
    expect(dialog.getByRole("table").querySelector("tbody")?.textContent).toBe("orders:1orders:2");
    const button = dialog.getByRole("button", { name: /^Force-expire 2/ });
    await userEvent.type(dialog.getByLabelText("Reason"), "worker crashed");
    await userEvent.click(button);
    // The dialog repeats its dry run while it is open.
    const listActions = () => posts().flatMap(({ body }) => (body.dryRun === true ? [] : [body]));
    expect([posts()[0]?.body.dryRun, listActions()]).toEqual([true, []]);
    await userEvent.type(dialog.getByLabelText(/to confirm/), "2");
    await userEvent.click(button);
    await dialog.findByText("2 force-expired");
    expect(listActions()).toEqual([
      {
        items: ["orders:1", "orders:2"].map((resource) => ({
          resource,
          fingerprint: "8f3a91c2",
          holdId: `hold of ${resource}`,
        })),
        reason: "worker crashed",
        dryRun: false,
        statuses: "any",
      },
    ]);
    await userEvent.click(dialog.getByRole("button", { name: "Done" }));
    expect(screen.queryByText(/selected/)).toBeNull();
  });

  it("reports what changed after the dry run as left alone", async () => {
    open({ real: { "orders:2": "lock_changed" } });
    const dialog = await freeTwo();
    await dialog.findByText("1 force-expired · 1 left alone");
    expect(dialog.getByRole("row", { name: /orders:2/ }).textContent).toContain("because lock_changed");
  });

  it("can be stopped, and then says how many were freed and which were not started", async () => {
    let answerRun: (answer: Answer) => void = () => undefined;
    const run = new Promise<Answer>((resolve) => {
      answerRun = resolve;
    });
    const posts = open({
      answer: (request) => {
        if (request.body.dryRun === true) return answerTo(request, {});
        if (request.body.stop !== true) return run;
        answerRun(answerTo(request, { "orders:2": "stopping" }));
        return [{ items: [] }];
      },
    });
    const dialog = await freeTwo();
    await userEvent.click(await dialog.findByRole("button", { name: "Stop" }));
    await dialog.findByText("1 force-expired · 1 not started");
    expect(dialog.getByRole("row", { name: /orders:2/ }).textContent).toContain("not started");
    const [started, stop] = posts().slice(-2);
    expect(stop?.body).toEqual({ ...started?.body, stop: true });
  });

  it("leaves alone what the dry run rules out, and counts only the rest", async () => {
    const posts = open({ dry: { "orders:2": "lock_changed", "orders:3": "layout_refused" } });
    const dialog = await choose("orders:1", "orders:2", "orders:3");
    await dialog.findByText("2 skipped");
    expect(dialog.getByRole("row", { name: /orders:3/ }).textContent).toContain("because layout_refused");
    expect(dialog.queryByLabelText(/to confirm/)).toBeNull();
    await userEvent.type(dialog.getByLabelText("Reason"), "worker crashed");
    await userEvent.click(dialog.getByRole("button", { name: "Force-expire 1" }));
    await dialog.findByText("1 force-expired · 1 left alone · 1 refused");
    expect(posts().at(-1)?.body.items).toEqual([
      { resource: "orders:1", fingerprint: "8f3a91c2", holdId: "hold of orders:1" },
    ]);
  });

  it("asks for the cluster's name in production", async () => {
    open({ environment: "production" });
    const dialog = await choose("orders:1", "orders:2");
    await userEvent.type(await dialog.findByLabelText("Reason"), "worker crashed");
    await userEvent.type(dialog.getByLabelText(/^Type production/), "2");
    expect(dialog.getByRole("button", { name: /^Force-expire 2/ }).getAttribute("aria-disabled")).toBe("true");
    await userEvent.clear(dialog.getByLabelText(/^Type production/));
    await userEvent.type(dialog.getByLabelText(/^Type production/), "production");
    await waitFor(() =>
      expect(dialog.getByRole("button", { name: /^Force-expire 2/ }).getAttribute("aria-disabled")).toBeNull(),
    );
  });

  it.each([
    [1, null, null],
    [2, null, "2"],
    [100, "staging", "100"],
    [101, "staging", "staging"],
    [101, null, "confirm"],
    [1, "production", "production"],
  ])("grows its friction with reach: %i locks in %s", (count, environment, expected) => {
    expect(confirmationFor(count, environment)).toBe(expected);
  });

  it("treats a selection of one lock as a single action", async () => {
    const nodes = [{ node: "a", result: "revoked", remainingMs: null, reason: null }];
    const answer = { outcome: "revoked", dryRun: false, oldHolderMayActForMs: 9000, freeFromMs: 9000, nodes };
    const seen = stubApi({
      "POST /locks/r/revoke": ({ body }) => [{ ...answer, dryRun: body.dryRun }],
    });
    const items = [{ id: "r", resource: "r", fingerprint: "8f3a91c2" }];
    show(<ActionDialog verb="revoke" items={items} onDone={vi.fn()} />);
    await userEvent.click(await screen.findByRole("button", { name: "holder crashed" }));
    await userEvent.type(screen.getByLabelText("Ticket (optional)"), "INC-4711");
    await userEvent.click(screen.getByRole("button", { name: "Revoke" }));
    expect(await screen.findByText("Revoked")).toBeTruthy();
    expect(seen.findLast(({ method }) => method === "POST")?.body).toMatchObject({
      reason: "holder crashed, INC-4711",
      dryRun: false,
    });
  });
});

it("a result counts the locks that are not recorded yet, and names a failover", () => {
  const answer = { dryRun: false, nodes: [], oldHolderMayActForMs: 0, freeFromMs: 0 };
  const reports = orders.map(
    ({ id, resource }): BulkReport => ({
      item: { id, resource, fingerprint: "8f3a91c2" },
      outcome: "expired",
      answer: { ...answer, outcome: "expired", warnings: [{ kind: "failover", text: "Node a failed over." }] },
      error: { code: "not_recorded", message: "Not in the audit log yet." },
      reason: null,
      takenAt: 0,
    }),
  );
  stubApi({ "GET /cluster": () => [clusterOf()] });
  show(
    <Dialog title="Result" description="">
      <ActionResult reports={reports} preview={reports} />
    </Dialog>,
  );
  expect(screen.getByText("3 force-expired").parentElement?.textContent).toBe(
    "3 force-expiredNode a failed over.Not in the audit log yet.",
  );
  expect(screen.queryByText(/Recorded in the audit log/)).toBeNull();
});
