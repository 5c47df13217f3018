import { cleanup, screen, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { LockSection } from "@/components/locks/detail/lock-section";
import { TraceButton } from "@/components/locks/detail/unknown-holder";
import { LastTrace } from "@/components/locks/trace/lock-trace";
import { RefusedKeysButton } from "@/components/locks/trace/refused-keys";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { navigation } from "../../support/fakes/next-navigation";
import { clusterOf, HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";
import { until } from "../../support/until";

afterEach(clearBrowser);

const RUN = { node: "a", durationMs: 5000, endedBy: "duration" };
const answerOf = (text: string, fix = "") => ({
  findings: [{ kind: "deleted_by_other", level: "fault", text, fix, clients: [], nodes: [] }],
  summary: null,
  warnings: [],
  details: [],
});
const CLIENT = { address: "10.0.0.7:50211", name: "web" };

it("offers a rule only for a refused key that is neither confirmed nor the field of a hash", async () => {
  const key = (resource: string, isConfirmed: boolean, field: string | null = null) => ({
    ...{ id: resource, resource, field, isConfirmed, hasSameHolder: true, attempts: 9, conclusions: [] },
    clients: [{ ...CLIENT, attempts: 9 }],
  });
  const refused = [key("migrations", true), key("printer", false), key("results", false, "lock.mail")];
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /trace": () => [{ warnings: [] }],
    "POST /trace": () => [{ ...RUN, notes: [], refused }],
  });
  show(<RefusedKeysButton />);
  await userEvent.click(screen.getByRole("button", { name: "Find a blocking key…" }));
  await userEvent.click(await screen.findByRole("button", { name: "Start trace" }));
  const items = within(await screen.findByRole("list", { name: "Refused keys" })).getAllByRole("listitem");
  expect(items.map((item) => within(item).queryByRole("button", { name: "Mark as locks" }) !== null)).toEqual([
    false,
    true,
    false,
  ]);
  expect(items[0]?.textContent).toContain("9 attempts by 10.0.0.7:50211 (web)");
  expect(items[2]?.textContent).toContain("field lock.mail");
});

it("stops doubting a refused key once its pattern is marked as locks", async () => {
  const key = { id: "job:1", resource: "job:1", field: null, isConfirmed: false, hasSameHolder: false, attempts: 9 };
  const rules = [{ id: "1", pattern: "job:*", kind: "locks" }];
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /trace": () => [{ warnings: [] }],
    "GET /rules": () => [{ rules }],
    "POST /trace": () => [
      { ...RUN, notes: [], refused: [{ ...key, conclusions: [], clients: [{ ...CLIENT, attempts: 9 }] }] },
    ],
  });
  show(<RefusedKeysButton />);
  await userEvent.click(screen.getByRole("button", { name: "Find a blocking key…" }));
  await userEvent.click(await screen.findByRole("button", { name: "Start trace" }));
  const list = await screen.findByRole("list", { name: "Refused keys" });
  await expect.poll(() => list.textContent).toContain("marked as locks");
  expect(list.textContent).not.toContain("may not be a lock");
});

it("a lock's page keeps its last trace, and proposes a duration that spans a renewal", async () => {
  const clients = [{ ...CLIENT, role: "holder" as const, commands: 1 }];
  const steps = [2000, 3500].map((at) => ({ at, ...CLIENT, kind: "renewed" as const }));
  const conclusions = [{ kind: "separate_expire" as const, text: "Set both at once.", at: 6000 }];
  const args = ["job", { letter: "A", bytes: 6 }, "XX"];
  const flags = { argumentsVary: false, hasMoreInner: false, isInTransaction: false };
  const commands = [
    {
      ...CLIENT,
      ...flags,
      at: 2000,
      until: 3500,
      count: 2,
      command: "SET",
      args,
      inner: [],
      effect: "renewed" as const,
    },
  ];
  const trace = { at: 6000, durationMs: 5000, waiters: 2, waitedMs: 4000, clients, steps, commands, conclusions };
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }), { trace, traceMs: 12_000 });
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /trace": () => [{ warnings: [] }],
    "GET /locks/job": () => [lock],
  });
  show(<LockSection id="job" resource="job" />);
  await userEvent.click(await screen.findByRole("tab", { name: "Commands" }));
  expect((await screen.findByRole("tabpanel", { name: "Commands" })).textContent).toContain("holder10.0.0.7:50211 web");
  expect(screen.getByRole("tabpanel", { name: "Commands" }).textContent).toContain("2 connections refused");
  const cells = within(screen.getByRole("table", { name: "Commands" })).getAllByRole("cell");
  expect(cells.map((cell) => cell.textContent)).toEqual([
    "+1.000s",
    "web 10.0.0.7:50211",
    "SET job A, 6 bytes XX",
    "renewed, 2 times until +2.500s",
  ]);
  expect(screen.getByRole("article").textContent).toMatch(/Inferred from a trace.*Set both at once/);
  await userEvent.click(await screen.findByRole("button", { name: "Trace…" }));
  expect(await screen.findByRole("combobox", { name: "Duration" })).toHaveProperty("value", "12000");
});

it("the last trace explains two renewing connections, and does not take silence for no waiters", () => {
  const clients = ["10.0.0.7:50211", "[fd00::8]:50212"].map((address) => ({
    address,
    name: null,
    role: "holder" as const,
    commands: 2,
  }));
  show(
    <LastTrace trace={{ at: 6000, durationMs: 5000, waiters: 0, waitedMs: 0, clients, steps: [], conclusions: [] }} />,
  );
  expect(screen.getByRole("note").textContent).toMatch(/pool.*two leaders.*PIDs.*'sport = :50211 or sport = :50212'/);
  expect(document.body.textContent).toContain("may be waiting");
  expect(document.body.textContent).not.toContain("0 connections");
});

it("asks before a trace that could fill the server's memory", async () => {
  stubApi({ "GET /cluster": () => [clusterOf()], "GET /trace": () => [{ warnings: ["Only 8 MB are free."] }] });
  show(<RefusedKeysButton />);
  await userEvent.click(screen.getByRole("button", { name: "Find a blocking key…" }));
  await screen.findByRole("button", { name: "Start trace anyway" });
  expect(screen.getByRole("alert").textContent).toBe("Only 8 MB are free.");
});

async function startLockTrace(answers: Parameters<typeof stubApi>[0]): Promise<void> {
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }));
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /trace": () => [{ warnings: [] }],
    "GET /locks/job": () => [lock],
    ...answers,
  });
  show(<LockSection id="job" resource="job" />);
  await userEvent.click(await screen.findByRole("button", { name: "Trace…" }));
  await userEvent.click(await screen.findByRole("button", { name: "Start trace" }));
}

const NO_ROWS = { startedAt: 1000, commands: [], omittedCommands: 0, valueAtStart: null };

it("shows commands while the trace runs, and Stop keeps the result", async () => {
  const row = { ...CLIENT, at: 2000, until: 2000, count: 1, command: "DEL", args: ["job"], inner: [] };
  const rows = { ...NO_ROWS, commands: [{ ...row, effect: "deleted" }] };
  const clients = [{ ...CLIENT, role: "other", commands: 1 }];
  const answer = answerOf("web deleted a key.", "Compare the token.");
  let isStopped = false;
  await startLockTrace({
    "GET /trace/running": () => [{ trace: rows }],
    "DELETE /trace/running": () => {
      isStopped = true;
      return [{ isStopped }];
    },
    "POST /locks/job/trace": async () => {
      await until(() => isStopped, "Stop");
      return [{ ...RUN, ...rows, clients, conclusions: [], answer, endedBy: "cancelled" }];
    },
  });
  expect((await screen.findByRole("table", { name: "Commands" })).textContent).toContain("DEL jobdeleted");
  await userEvent.click(screen.getByRole("button", { name: "Stop" }));
  expect((await screen.findByRole("tabpanel", { name: "Commands" })).textContent).toMatch(/Compare the token.*DEL job/);
  expect(screen.queryByRole("dialog")).toBeNull();
});

it("an empty trace links to the keys that contain its name, and offers no longer one", async () => {
  const otherTraffic = { commands: 12, similarKeys: ["app:job"], hasKey: false };
  await startLockTrace({
    "POST /locks/job/trace": () => [{ ...RUN, ...NO_ROWS, clients: [], conclusions: [], otherTraffic }],
  });
  await screen.findByRole("link", { name: "app:job" });
  expect(screen.getByRole("tabpanel").textContent).toContain("Other keys got 12 commands");
  expect(screen.queryByRole("button", { name: "Trace for 30s…" })).toBeNull();
});

it("a trace that starts on another page opens the lock's page for its result", async () => {
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /trace": () => [{ warnings: [] }],
    "GET /locks/job": () => [lock],
    "POST /locks/job/trace": () => [
      { ...RUN, ...NO_ROWS, clients: [], conclusions: [], answer: answerOf("No renewal.") },
    ],
  });
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }));
  show(<TraceButton lock={lock} />);
  await userEvent.click(await screen.findByRole("button", { name: "Trace…" }));
  await userEvent.click(await screen.findByRole("button", { name: "Start trace" }));
  await expect.poll(() => navigation.push.mock.calls).toEqual([["/locks/job"]]);
  cleanup();
  show(<LockSection id="job" resource="job" />);
  await screen.findByText("No renewal.");
});

it("a trace's result leaves the browser with its page, since it may have values", async () => {
  await startLockTrace({ "POST /locks/job/trace": () => [{ ...RUN, ...NO_ROWS, clients: [], conclusions: [] }] });
  await screen.findByRole("button", { name: "Trace for 30s…" });
  cleanup();
  show(<LockSection id="job" resource="job" />);
  await userEvent.click(await screen.findByRole("tab", { name: "Commands" }));
  expect(screen.getByRole("tabpanel").textContent).toContain("A trace lists the commands");
});

it("a lock's page shows its last trace's answer once, without the conclusions that repeat it", async () => {
  const finding = { kind: "deleted_by_other", level: "harm" as const, clients: [], nodes: [] };
  const findings = [
    { ...finding, text: "web deleted a key.", fix: "Compare the token." },
    { ...finding, text: "Node b is late.", fix: "Move it." },
  ];
  const answer = { findings, summary: null, warnings: ["Node c was not traced."], details: ["The join is inferred."] };
  const joined = {
    nodes: [],
    summary: "Released.",
    clients: [],
  };
  const conclusions = [
    { kind: "unchecked_delete" as const, text: "Released.", at: 6000 },
    { kind: "separate_expire" as const, text: "From an earlier trace.", at: 500 },
  ];
  const trace = {
    at: 6000,
    durationMs: 5000,
    waiters: 0,
    waitedMs: 0,
    clients: [],
    steps: [],
    conclusions,
    joined,
    answer,
  };
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }), { trace });
  stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/job": () => [lock] });
  show(<LockSection id="job" resource="job" />);
  expect((await screen.findByRole("tabpanel", { name: "Commands" })).textContent).toMatch(
    /^web deleted a key\.Compare the token\.Also: Node b is late\. Move it\.Traced .*Node c was not traced\..*Details$/,
  );
  expect(document.body.textContent).not.toContain("Released.");
  expect(document.body.textContent).toContain("From an earlier trace.");
  await userEvent.click(screen.getByText("Details"));
  await screen.findByText("The join is inferred.");
});

it("the Commands tab starts a trace", async () => {
  const lock = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }));
  stubApi({ "GET /cluster": () => [clusterOf()], "GET /locks/job": () => [lock] });
  show(<LockSection id="job" resource="job" />);
  await userEvent.click(await screen.findByRole("tab", { name: "Commands" }));
  await userEvent.click(within(screen.getByRole("tabpanel")).getByRole("button", { name: "Trace commands…" }));
  await screen.findByRole("dialog", { name: /^Trace job/ });
});

it("a trace of several masters leads with its finding, and unfolds a row to its attempts and commands", async () => {
  const flags = { argumentsVary: false, hasMoreInner: false, isInTransaction: false, count: 1, inner: [] };
  const command = { ...CLIENT, ...flags, at: 300, until: 300, command: "SET", args: ["job", "NX"], effect: "acquired" };
  const script = { ...command, command: "EVAL", args: ["job"], inner: [{ command: "PEXPIRE", args: ["job"] }] };
  const group = { at: 300, until: 900, count: 2, nodes: ["done", "none", "untraced"], result: "1 of 3" };
  const row = { kind: "attempt", label: "2 attempts", count: 2, quorums: 0, result: "no quorum", differences: [] };
  const nodes = [...[2, 0].map((ran) => ({ ran, done: ran })), null];
  const commands = [command, script].map((each) => ({ node: "a", command: each }));
  const joined = {
    nodes: ["a", "b", "c"].map((node) => ({ node, traced: node === "c" ? "no" : "throughout" })),
    summary: "web was refused 2 times.",
    clients: [
      {
        label: "web",
        host: "10.0.0.7",
        rows: [{ ...row, nodes, groups: [{ ...group, commands }] }],
      },
    ],
  };
  const sent: unknown[] = [];
  stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /trace": () => [{ warnings: [], nodes: ["a", "b", "c"], downNodes: ["c"], obstacle: "on node b, it is busy" }],
    "GET /locks/job": () => [lockDetail(lockView("held", HELD_SPECS, { resource: "job" }))],
    "GET /trace/running": () => [{ trace: null }],
    "POST /locks/job/trace": ({ body }) => {
      sent.push(body);
      return [
        {
          ...RUN,
          startedAt: 0,
          clients: [],
          commands: [],
          conclusions: [],
          joined,
          answer: answerOf("Node b ran no command of web."),
        },
      ];
    },
  });
  show(<LockSection id="job" resource="job" />);
  await userEvent.click(await screen.findByRole("button", { name: "Trace…" }));
  await userEvent.click(await screen.findByLabelText("Trace all nodes anyway"));
  expect(document.body.textContent).toContain("The trace covers nodes a and b. Node c is down.");
  await userEvent.click(screen.getByRole("button", { name: "Start trace" }));
  await screen.findByText("Node b ran no command of web.");
  expect(sent).toMatchObject([{ allNodes: "always" }]);
  expect(screen.getByRole("row", { name: /2 attempts/ }).textContent).toBe("web 10.0.0.72 attempts2none-no quorum");
  expect(document.body.textContent).toContain("A dash marks a node that was not traced.");
  await userEvent.click(screen.getByRole("button", { name: "2 attempts" }));
  await userEvent.click(screen.getByRole("button", { name: "+0.300s" }));
  expect(screen.getByRole("table", { name: "Commands" }).textContent).toContain("SET job NXgranted here");
  expect(screen.getByText(/PEXPIRE/).closest("details")).toHaveProperty("open", false);
});
