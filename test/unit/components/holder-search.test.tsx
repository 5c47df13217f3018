import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { useQueryState } from "nuqs";
import type { ReactNode } from "react";
import { afterEach, expect, it, vi } from "vitest";
import { EventFilterBar } from "@/components/history/event-filter-bar";
import { useGroupsOfCluster } from "@/components/layout/use-palette-groups";
import { LocksSection } from "@/components/locks/list/locks-section";
import { RecordedHolds } from "@/components/locks/list/recorded-holds";
import { createHold, findNameStart, mayContainToken, toApiHold } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf, HELD_SPECS, lockList, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const UUID = "8743c9c0-0795-4907-87fd-6c719a6b4586";
const PAST = { ...toApiHold(createHold("past", "0a1b2c3d", 1), false), id: "past", resource: "past" };
const SLOW = { timeout: 20_000 };

function Address({ exposed, page }: { readonly exposed: string[]; readonly page: ReactNode }): ReactNode {
  exposed.push(useQueryState("q")[0] ?? "");
  return page;
}

function Labels(): ReactNode {
  const entries = useGroupsOfCluster(UUID).flatMap((group) => group.entries);
  return entries.map(({ label }) => label).join();
}

/** @returns every search that was in the page address or in a query */
function open(page: ReactNode, resource: string, holds: readonly object[]): string[] {
  const exposed: string[] = [];
  const locks = [lockView("held", HELD_SPECS, { resource })];
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /locks": ({ query }) => {
      exposed.push(query.get("q") ?? "");
      return [lockList([])];
    },
    "POST /holds/search": () => [{ readAt: 2, locks, holds, complete: true, notes: [] }],
  });
  show(<Address exposed={exposed} page={page} />);
  return exposed;
}

it("tells possible tokens from ordinary searches", () => {
  const tokens = [`${UUID}:52`, `older:${UUID}`, "b'0a1b2c3d4e5f',", "qUxTzPbnWkLmRsEa", "holder:any-value"];
  tokens.push(UUID.slice(0, 5), UUID.slice(9, 23), "k3x9q0zt7mw2h5vn", "owner:qUxTZPbnWkLmRsEa", "1767225600.123");
  const others = ["orders:42 is:stuck", "holder:0a1b2c3d", "nightly-report-2026", "syncOrders", "1234567890"];
  expect([...tokens, ...others].filter(mayContainToken)).toEqual(tokens);
});

it.each([UUID, `holder:${UUID}`])("typing %s lists its holds, and keeps it out of URLs", SLOW, async (text) => {
  const exposed = open(<LocksSection />, "present", [PAST]);
  const box = screen.getByLabelText<HTMLInputElement>("Search locks");
  await userEvent.type(box, text);
  await screen.findByText("Holds found: 1 present, 1 recorded", {}, SLOW);
  expect(box.value).toBe(text);
  expect(exposed.join()).not.toContain(UUID.slice(0, 9));
});

it("a found hold is called released only if its client would have reported a deletion", () => {
  const client = { id: "0a1b2c3d4e5f", name: "billing", host: "host-1", pid: 7 };
  const ended = { ...PAST, end: "released", endedAt: 501 } as const;
  const holds = [ended, { ...ended, id: "own", resource: "own", client }];
  show(<RecordedHolds found={{ readAt: 1000, locks: [], holds, complete: true, notes: [] } as never} />);
  expect(screen.getAllByRole("listitem").map(({ textContent }) => textContent)).toEqual([
    expect.stringContaining("500ms · ended ·"),
    expect.stringContaining("500ms · released ·"),
  ]);
});

it("a UUID in a lock's name becomes an ordinary search", SLOW, async () => {
  const exposed = open(<LocksSection />, `order:${UUID}`, []);
  await userEvent.click(screen.getByLabelText("Search locks"));
  await userEvent.paste(UUID);
  await vi.waitFor(() => expect(exposed).toContain(UUID), SLOW);
});

it("the palette offers a token's locks and holds, and nothing that puts it in a URL", SLOW, async () => {
  const exposed = open(<Labels />, "present", []);
  await screen.findByText("present,Search by token or client ID", {}, SLOW);
  expect(exposed.join()).not.toContain(UUID);
});

it("the history searches for a possible token only on request", SLOW, async () => {
  const exposed = open(<EventFilterBar />, "present", []);
  await userEvent.type(screen.getByLabelText("Search events"), UUID);
  const button = await screen.findByRole("button", { name: "Search as a name" });
  expect(exposed.join()).not.toContain(UUID.slice(0, 5));
  await userEvent.click(button);
  await vi.waitFor(() => expect(exposed).toContain(UUID), SLOW);
});

it("a name with a hash is searched among key names too, and the hash stays out of URLs", SLOW, async () => {
  const hash = "3f2a9c1be47d21b8a635f0c9e47d21b8a63c0ffe";
  const resource = `laravel_cache_framework/schedule-${hash}`;
  const key = { id: "schedule", resource, database: 1, nodes: ["a"], howToOpen: "Use database 1." };
  const queries: string[] = [];
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /locks": () => [lockList([])],
    "POST /holds/search": () => [{ readAt: 2, locks: [], holds: [], complete: true, notes: [] }],
    "GET /keys": ({ query }) => {
      queries.push(...query.values());
      return [{ keys: [key], complete: true, gaps: [], nextCursor: null, progress: 1 }];
    },
  });
  show(<LocksSection />);
  await userEvent.click(screen.getByLabelText("Search locks"));
  await userEvent.paste(`framework/schedule-${hash}`);
  await userEvent.keyboard("{Enter}");
  await screen.findByText("in database 1 on a", {}, SLOW);
  expect(queries).toContain("framework/schedule-3f2a9c1b");
  expect(queries.join()).not.toContain(hash.slice(0, 9));
});

it.each([UUID, `${UUID}:52`, `holder:${UUID}`, "k3x9q0zt7mw2h5vn"])("the token %s is not taken for a name", (text) => {
  expect(findNameStart(text)).toBeNull();
});
