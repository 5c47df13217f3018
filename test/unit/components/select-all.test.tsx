import { screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, describe, expect, it } from "vitest";
import { LocksSection } from "@/components/locks/list/locks-section";
import type { LockList } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockList, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const many = Array.from({ length: 501 }, (_, index) =>
  lockView("held", HELD_SPECS, { resource: `orders:${String(index).padStart(3, "0")}` }),
);
/** Every lock but the first is stuck. */
const matches = many.map((lock, index) => (index === 0 ? lock : { ...lock, status: "stuck" as const }));

function open(answer: (query: URLSearchParams) => LockList, connected?: string, address?: string) {
  const seen = stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /locks": ({ query }) => [answer(query)],
    "POST /locks/bulk/force-expire": ({ body }) => {
      const items = (body.items as { resource: string }[]).map(({ resource }) => {
        const facts = {
          oldHolderMayActForMs: 0,
          freeFromMs: 0,
          nodes: [],
          family: resource.replace(/[^:]+$/, "*"),
          activeHolder: resource === "orders:001" ? { reason: "unseen", mayBeLater: true } : undefined,
          mayBeData: resource.includes("json") ? { text: "A document.", needsAdmin: false } : undefined,
        };
        const answer = { outcome: "expired", dryRun: body.dryRun, holdId: `hold of ${resource}`, ...facts };
        return { resource, answer: { ...answer, mayBeConnected: resource === connected || undefined }, error: null };
      });
      return [{ items }];
    },
  });
  show(<LocksSection />, { query: address });
  return () => seen.flatMap(({ body }) => (body?.dryRun === false ? [body] : []));
}

/** Opens the preview of all matches, which are stuck. */
async function previewAll(names: readonly string[]) {
  const locks = names.map((resource) => ({ ...lockView("held", HELD_SPECS, { resource }), status: "stuck" as const }));
  const listBatches = open(() => lockList(locks));
  await userEvent.click(await screen.findByLabelText("Select all"));
  await userEvent.click(await screen.findByText(`Select all ${names.length} matches`));
  await userEvent.keyboard("{Enter}");
  await userEvent.click(await screen.findByText("holder crashed", {}, { timeout: 10_000 }));
  return async (count: number) => {
    await userEvent.type(screen.getByLabelText(/to confirm/), `${count}`);
    await userEvent.click(screen.getByText(`Force-expire ${count}`));
    await screen.findByText(`${count} force-expired`);
    return listBatches()[0]?.items;
  };
}

const listMatches = (query: URLSearchParams): LockList =>
  lockList(query.get("limit") === "1000" ? matches : matches.slice(0, 5), {
    total: matches.length,
    excluded: [{ term: "eu", count: 0 }],
  });

// By label and text, not by role: to know the roles of forty rows takes jsdom the better part of a second.
describe("selecting all of a list", { timeout: 20_000 }, () => {
  it("acts on the stuck matches beyond the loaded rows, and on another status only by choice", async () => {
    const listBatches = open(listMatches);
    await userEvent.click(await screen.findByLabelText("Select all"));
    await userEvent.click(await screen.findByText("Select all 501 matches"));
    await userEvent.keyboard("{Enter}");
    expect((await screen.findByLabelText<HTMLInputElement>("500 stuck", {}, { timeout: 10_000 })).checked).toBe(true);
    expect(screen.getByLabelText("500 stuck").parentElement?.textContent).toBe("500 stuckorders:*");
    expect(screen.getByText("1 skipped")).toBeTruthy();
    expect(screen.getByText(/eu spared no lock/)).toBeTruthy();
    await userEvent.click(screen.getByText("holder crashed"));
    await userEvent.type(screen.getByLabelText(/to confirm/), "499");
    await userEvent.click(screen.getByLabelText("1 held"));
    await userEvent.click(screen.getByText("Force-expire 500"));
    expect(listBatches()).toEqual([]);
    await userEvent.click(screen.getByLabelText("1 held"));
    await userEvent.click(screen.getByText("Force-expire 499"));
    await screen.findByText("499 force-expired");
    const expected = matches.slice(2).map(({ resource }) => ({ resource, holdId: `hold of ${resource}` }));
    expect(listBatches()).toMatchObject([{ items: expected, statuses: ["stuck"] }]);
  });

  it.each([false, true])("includes keys that may be data only on the operator's word: %s", async (isLock) => {
    const confirm = await previewAll(["lock:1", "lock:2", "lock:json1", "lock:json2"]);
    const areLocks = screen.getByLabelText("The keys that may be data are locks (2 locks)");
    if (isLock) await userEvent.click(areLocks);
    const data = isLock ? ["lock:json1", "lock:json2"].map((resource) => ({ resource, isLock })) : [];
    expect(await confirm(2 + data.length)).toMatchObject([{ resource: "lock:1" }, { resource: "lock:2" }, ...data]);
  });

  it("leaves out an unchecked family and an unchecked lock, and selects nothing afterward", async () => {
    const kept = ["lock:import:70", "lock:import:71"];
    const confirm = await previewAll(["eu:lock:import:1", "lock:import:7", ...kept]);
    await userEvent.click(screen.getByLabelText("eu:lock:import:*"));
    await userEvent.click(screen.getByLabelText("Include lock:import:7"));
    const dialog = screen.getByRole("dialog");
    dialog.scrollTop = 400;
    expect(await confirm(2)).toMatchObject(kept.map((resource) => ({ resource })));
    expect(dialog.scrollTop).toBe(0);
    await waitFor(() => expect(screen.queryByText(/selected$/)).toBeNull());
  });

  it("leaves alone what a pattern matches only in another letter case, and counts it", async () => {
    const names = ["lock:import:1", "lock:import:A", "lock:Import:1"];
    const locks = names.map((resource) => ({
      ...lockView("held", HELD_SPECS, { resource }),
      status: "stuck" as const,
    }));
    const listBatches = open(() => lockList(locks), undefined, "?q=lock:import:*");
    await userEvent.click(await screen.findByLabelText("Select all"));
    await userEvent.click(await screen.findByText("Select all 3 matches"));
    await userEvent.keyboard("{Enter}");
    await screen.findByText(/Left alone: 1 lock .* another letter case/, {}, { timeout: 10_000 });
    await userEvent.click(screen.getByText("holder crashed"));
    await userEvent.type(screen.getByLabelText(/to confirm/), "2");
    await userEvent.click(screen.getByText("Force-expire 2"));
    await screen.findByText("2 force-expired");
    expect(listBatches()).toMatchObject([{ items: [{ resource: "lock:import:1" }, { resource: "lock:import:A" }] }]);
  });

  it.each([false, true])("includes a connected holder only by a separate choice: %s", async (isChosen) => {
    const listBatches = open(
      (query) => lockList(matches.slice(2, query.get("limit") === "1000" ? 5 : 4), { total: 3 }),
      "orders:002",
    );
    await userEvent.click(await screen.findByLabelText("Select all"));
    await userEvent.click(await screen.findByText("Select all 3 matches"));
    await userEvent.keyboard("{Enter}");
    const choice = await screen.findByLabelText("Include connected holders (1 hold)", {}, { timeout: 10_000 });
    if (isChosen) await userEvent.click(choice);
    const count = isChosen ? 3 : 2;
    await userEvent.click(screen.getByText("holder crashed"));
    await userEvent.type(screen.getByLabelText(/to confirm/), `${count}`);
    await userEvent.click(screen.getByText(`Force-expire ${count}`));
    await screen.findByText(`${count} force-expired`);
    expect(listBatches()).toMatchObject([
      { items: matches.slice(5 - count, 5).map(({ resource }) => ({ resource })), skipConnected: !isChosen },
    ]);
  });

  it("says what to include if nothing is stuck, and takes an active holder only by choice", async () => {
    let isCleared = false;
    const listBatches = open((query) =>
      isCleared ? lockList([]) : lockList(many.slice(0, query.get("limit") === "1000" ? 3 : 2), { total: 3 }),
    );
    await userEvent.type(await screen.findByLabelText("Search locks"), "orders");
    await screen.findByText("3 matches");
    await userEvent.click(await screen.findByLabelText("Select all"));
    await userEvent.click(await screen.findByText("Select all 3 matches"));
    await userEvent.keyboard("{Enter}");
    await screen.findByText(/^No hold is included yet/, {}, { timeout: 10_000 });
    expect(screen.queryByText("Force-expire 0")).toBeNull();
    await userEvent.click(screen.getByLabelText("3 held"));
    await userEvent.click(screen.getByLabelText("Accept an active holder, or a later holder with this value (1 lock)"));
    await userEvent.click(screen.getByText("holder crashed"));
    await userEvent.type(screen.getByLabelText(/to confirm/), "3");
    isCleared = true;
    await userEvent.click(screen.getByText("Force-expire 3"));
    await screen.findByText("3 force-expired");
    expect(listBatches()).toMatchObject([{ items: many.slice(0, 3).map(({ resource }) => ({ resource })) }]);
    // Without the stream, only another order loads the list again.
    await userEvent.click(screen.getByText("Done"));
    await userEvent.selectOptions(screen.getByLabelText(/^Sort/), "resource");
    await waitFor(() => expect(screen.queryByText("orders:000")).toBeNull(), { timeout: 10_000 });
    await waitFor(() => expect(screen.queryByText("3 matches")).toBeNull());
    expect(screen.queryByText(/may have a prefix/)).toBeNull();
  });

  it("keeps all matches when a row is clicked, and gives them up when the search changes", async () => {
    open(listMatches);
    await userEvent.click(await screen.findByLabelText("Select all"));
    await userEvent.click(await screen.findByText("Select all 501 matches"));
    await userEvent.click(screen.getByLabelText(/^Select orders:002 .*uncheck it in the preview/));
    expect(screen.getByText(/matches selected$/).textContent).toBe("All 501 matches selected");
    await userEvent.type(screen.getByLabelText("Search locks"), "o");
    await waitFor(() => expect(screen.queryByText(/selected$/)).toBeNull());
  });

  it("selects all locks of a named holder for one action, beyond the usual limit", async () => {
    const holder = { fingerprint: "1c77d0ab", label: "import-worker", isValue: true } as const;
    const named = many.map((lock) => ({ ...lock, holder }));
    open((query) => lockList(query.get("q")?.includes("holder:1c77d0ab") ? named : named.slice(0, 2)));
    await userEvent.click(await screen.findByLabelText("Select orders:001"));
    await userEvent.click(screen.getByText("Select all of this holder"));
    await screen.findByText("501 selected");
    expect(screen.getByText(/^Force-expire…/, { ignore: "[data-row] *" }).getAttribute("aria-disabled")).toBeNull();
  });
});
