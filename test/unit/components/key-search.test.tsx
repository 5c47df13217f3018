import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { KeySearch } from "@/components/locks/key-search";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

test("an interrupted scan keeps its matches and continues, and only the console's database is linked", async () => {
  const own = { id: "app%3Ajob", resource: "app:job", database: 0, nodes: ["a"], howToOpen: null };
  const other = { id: "job", resource: "job", database: 1, nodes: ["a"], howToOpen: "Use database 1." };
  const gaps = [{ kind: "timeout", message: "Stopped." }];
  let isBusy = true;
  stubApi({
    "GET /keys": ({ query }) => {
      if (!query.has("cursor")) return [{ keys: [other], complete: false, gaps, nextCursor: "next", progress: 0.5 }];
      if (isBusy) return [{ code: "too_many_requests", message: "Busy.", requestId: "r-1" }, 429];
      return [{ keys: [own], complete: true, gaps: [], nextCursor: null, progress: 1 }];
    },
  });
  show(<KeySearch text="job" />);
  await userEvent.click(screen.getByRole("button", { name: "Scan key names" }));
  await screen.findByText("Incomplete: 1 key found");
  isBusy = false;
  await userEvent.click(screen.getByRole("button", { name: "Continue scan" }));
  await screen.findByText("2 keys found");
  await screen.findByText("Use database 1.");
  expect(screen.getAllByRole("link").map((link) => link.getAttribute("href"))).toEqual(["/locks/app%3Ajob"]);
});

test("a match in another database has the button or command that opens it", async () => {
  const offers = [
    { kind: "monitored", cluster: "cache" },
    { kind: "connection", body: { id: "shop-db2", nodes: "redis://a/2", readOnly: false, credentialsFrom: "shop" } },
    { kind: "setting", line: "REDLOCK_NODES='redis://a/3'" },
  ];
  const keys = offers.map((offer, index) => ({
    id: "job",
    resource: "job",
    database: index + 1,
    nodes: ["a"],
    howToOpen: "Use another database.",
    otherDatabase: { offer, urls: [`redis://a/${index + 1}`] },
  }));
  stubApi({
    "GET /keys": () => [{ keys, complete: true, gaps: [], nextCursor: null, progress: 1 }],
    "POST /connections": () => [{ outcome: "passed", findings: [], connection: {} }],
  });
  const assign = vi.spyOn(window.location, "assign").mockImplementation(() => undefined);
  onTestFinished(() => assign.mockRestore());
  show(<KeySearch autoScan="small_servers" text="job" />);
  await userEvent.click(await screen.findByRole("button", { name: "Open cache" }));
  await userEvent.click(screen.getByRole("button", { name: "Connect database 2" }));
  await expect.poll(() => assign.mock.calls).toEqual([["/locks/job?cluster=cache"], ["/locks/job?cluster=shop-db2"]]);
  expect(screen.getByText(/ why job --nodes redis:\/\/a\/3$/)).toBeTruthy();
});
