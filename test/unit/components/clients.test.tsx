import { fireEvent, screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { ClientsSection } from "@/components/clients/clients-section";
import type { ClientSummary } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const NOW = 1_800_000_000_000;

function clientOf(index: number, fields: Partial<ClientSummary>): ClientSummary {
  return {
    id: index.toString(16).padStart(12, "0"),
    name: "worker",
    host: `host-${index}`,
    pid: 7,
    status: "responsive",
    statusSince: NOW,
    statusReason: null,
    startedAt: NOW,
    version: "1.0.0",
    holds: 1,
    waits: 0,
    nodeCounts: [3],
    ...fields,
  };
}

function open(clients: readonly ClientSummary[]) {
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /clients": () => [{ readAt: NOW, clients, notes: ["Grant +publish."] }],
  });
  return show(<ClientsSection />);
}

const thousand = (nameOf: (index: number) => string) =>
  Array.from({ length: 1000 }, (_, index) =>
    clientOf(index, { name: nameOf(index), status: index === 900 ? "disconnected" : "responsive" }),
  );

it("sums up a service of 1,000 processes, and shows its disconnected holder first", async () => {
  open(thousand(() => "worker"));
  const totals = await screen.findByRole("row", { name: /1,000 processes/ });
  expect(totals.textContent).toMatch(/1 disconnected999 responsive3 1,0000$/);
  expect(screen.getAllByRole("link")).toHaveLength(3);
  expect(screen.getAllByRole("link")[0]?.textContent).toContain("host-900");
  fireEvent.click(screen.getByText("Show 50 more"));
  expect(screen.getAllByRole("link")).toHaveLength(53);
});

it("says whom a responsive client blocks, and lists it first", async () => {
  open([clientOf(1, { name: "api" }), clientOf(2, { name: "report-builder", blocks: ["api", "mailer"] })]);
  await screen.findByRole("table");
  expect(screen.getAllByRole("row")[1]?.textContent).toMatch(/^report-builder.*responsive blocks api, mailer/);
});

it("folds away disconnected processes without locks, but finds them", async () => {
  open([clientOf(1, {}), clientOf(2, { name: "backup", status: "disconnected", holds: 0 })]);
  const unfold = await screen.findByRole("button", { name: "Show 1 disconnected without locks" });
  expect(screen.queryByText("backup")).toBeNull();
  fireEvent.click(unfold);
  expect(screen.getByText("backup")).toBeTruthy();
  fireEvent.click(unfold);
  fireEvent.change(screen.getByLabelText("Search clients"), { target: { value: "backup" } });
  await screen.findByText("backup");
});

it("shows a disconnected holder in red, unless it left all its locks on purpose", async () => {
  const exited = { status: "disconnected", leftToExpire: 1 } as const;
  open([clientOf(1, { ...exited, name: "cron" }), clientOf(2, { ...exited, name: "crashed", holds: 2 })]);
  const cron = await screen.findByRole("row", { name: /cron.*left to expire on purpose/ });
  expect(cron.querySelector(".text-bad")).toBeNull();
  expect(screen.getByRole("row", { name: /crashed/ }).querySelector(".text-bad")).not.toBeNull();
});

it("shows one page of 1,000 services, a disconnected holder first, and searches all of them", async () => {
  const { container } = open(thousand((index) => `worker-${index}`));
  const names = () => [...container.querySelectorAll("tbody a")].map((link) => link.textContent);
  await screen.findByText("Grant +publish.");
  expect(names()).toHaveLength(50);
  expect(names().slice(0, 3)).toEqual(["worker-900", "worker-0", "worker-1"]);
  fireEvent.click(screen.getByText("Next"));
  expect(names()[0]).toBe("worker-49");
  fireEvent.change(screen.getByLabelText("Search clients"), { target: { value: "HOST-777" } });
  await screen.findByText("worker-777");
  expect(names()).toEqual(["worker-777"]);
});

it("offers only the statuses that some client has", async () => {
  open([clientOf(1, {})]);
  expect((await screen.findByRole("group", { name: "Status" })).textContent).toBe("Statusall 1responsive 1");
});

it("without clients, leads to the holders of other libraries and offers no filter", async () => {
  open([]);
  expect((await screen.findByRole("link", { name: "Show holders in Locks" })).getAttribute("href")).toBe("/locks");
  expect(screen.queryByRole("group", { name: "Status" })).toBeNull();
  await userEvent.click(screen.getByRole("button", { name: "Identify holders…" }));
  await screen.findByRole("dialog", { name: "Identify holders" });
});

it("shows each client's number of nodes, and one whose list differs among the first of its service", async () => {
  const nodesOf = (index: number) =>
    index === 9 ? { nodeCounts: [4], hasOtherNodes: true as const } : { nodeCounts: [3] };
  open(Array.from({ length: 10 }, (_, index) => clientOf(index, nodesOf(index))));
  expect((await screen.findByRole("row", { name: /10 processes/ })).textContent).toContain("3, 4 list differs");
  expect(screen.getByRole("row", { name: /host-9/ }).textContent).toContain("4 list differs");
  expect(screen.getByRole("row", { name: /host-0/ }).textContent).not.toContain("differs");
});
