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
const foreign = lockView("possibly_held", ["!", "!", "!", "!", "!"], { resource: "hash:1" });

/** @param answer to a request for the list @returns the queries of those requests */
function open(answer: (query: URLSearchParams) => LockList | Promise<LockList>) {
  const asked: URLSearchParams[] = [];
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /locks": async ({ query }) => {
      asked.push(query);
      return [await answer(query)];
    },
  });
  show(<LocksSection />);
  return asked;
}

/** A list of which the page knows the first rows; asked for 500, the whole of it. */
function listOf(total: number, firstRows: number) {
  return (query: URLSearchParams) => {
    const rows = query.get("limit") === "500" ? Math.min(total, 500) : firstRows;
    return lockList(many.slice(0, rows), { total, nextCursor: rows < total ? "more" : null });
  };
}

// By label and text, not by role: to know the roles of forty rows takes jsdom the better part of a second.
const all = () => screen.findByLabelText<HTMLInputElement>("Select all");
const clickAll = async () => userEvent.click(await all());

describe("selecting all of a list", { timeout: 20_000 }, () => {
  it("selects what fits and was never on screen too, and gives all of it up again", async () => {
    const asked = open(listOf(300, 20));
    await clickAll();
    await screen.findByText("300 selected");
    expect(screen.getByText(/280 not in view/)).toBeTruthy();
    expect(asked.at(-1)?.get("limit")).toBe("500");
    expect((await all()).checked).toBe(true);
    await clickAll();
    expect(screen.queryByText(/selected$/)).toBeNull();
  });

  it("selects nothing of more than one action takes, says how many fit, and offers the first 500", async () => {
    open(listOf(20_000, 20));
    await clickAll();
    await screen.findByText(/^20,000 matches exceed the limit of 500/);
    expect(screen.queryByText(/^Force-expire…/, { ignore: "[data-row] *" })).toBeNull();
    expect((await all()).checked).toBe(false);
    await userEvent.click(screen.getByText("Select the first 500"));
    await screen.findByText("500 selected");
    expect(screen.queryByText(/exceed the limit/)).toBeNull();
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

  it("says how many of those that fit cannot be selected", async () => {
    open(() => lockList([...many.slice(0, 3), foreign]));
    await clickAll();
    await screen.findByText("3 selected");
    expect(screen.getByText("1 skipped: no single holder")).toBeTruthy();
  });

  it("does not act on more than one action takes, whatever was selected one after another", async () => {
    open((query) => (query.get("q") === "orders:500" ? lockList(many.slice(500)) : listOf(501, 20)(query)));
    await clickAll();
    await userEvent.click(await screen.findByText("Select the first 500"));
    await screen.findByText("500 selected");
    await userEvent.type(screen.getByLabelText("Search locks"), "orders:500");
    await waitFor(async () => expect((await all()).checked).toBe(false));
    await clickAll();
    await screen.findByText("501 selected");
    const act = screen.getByText(/^Force-expire…/, { ignore: "[data-row] *" });
    expect(act.textContent).toContain("the limit is 500 locks");
    expect(act.getAttribute("aria-disabled")).toBe("true");
  });

  it("selects nothing of a list that is no longer on screen", async () => {
    let answer: (list: LockList) => void = () => undefined;
    open((query) =>
      query.get("limit") === "500"
        ? new Promise((resolve) => {
            answer = resolve;
          })
        : listOf(300, 20)(query),
    );
    await clickAll();
    await screen.findByText("Loading matching locks…");
    await userEvent.click(screen.getByText(/^with issues/));
    answer(lockList(many.slice(0, 300)));
    await userEvent.click(screen.getByLabelText("Select orders:001"));
    expect(screen.getByText(/selected$/).textContent).toBe("1 selected");
  });
});
