import { screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { AlertsSection } from "@/components/alerts/alerts-section";
import { ALERT_CAUSES, type AlertList } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { causeList, causeOf, clusterOf } from "../../support/fakes/view-fixtures";

const AT = 1_800_000_000_000;
const LIST: AlertList = {
  readAt: AT,
  alerts: [
    {
      ...{
        id: "no_quorum",
        cause: "no_quorum",
        title: "No quorum: 2 of 5 nodes vote",
        text: "No lock.",
        page: "/nodes",
      },
      ...{ nextStep: "Start these nodes again.", since: AT - 60_000, endedAt: null, raisedAt: AT },
    },
  ],
  mutes: [],
  webhooks: [{ id: "w1", name: "slack to https://hooks.slack.com/***", causes: [...ALERT_CAUSES], afterMs: 30_000 }],
  deliveries: [
    {
      ...{ id: "m1", at: AT, webhook: "slack to https://hooks.slack.com/***", event: "began", title: "No quorum" },
      ...{ state: "failed", tries: 6, failure: "HTTP status 404." },
    },
  ],
};

const MUTE = { id: "m", until: AT + 60_000, cause: null, node: null, reason: null, person: "olga" };

afterEach(clearBrowser);

it("shows what is wrong, what to do, and which message failed", async () => {
  stubApi({ "GET /alerts": () => [LIST], "GET /cluster": () => [clusterOf()] });
  show(<AlertsSection />);
  const link = await screen.findByRole("link", { name: "Open No quorum: 2 of 5 nodes vote" });
  expect(link.getAttribute("href")).toBe("/nodes");
  expect(link.closest("li")?.textContent).toMatch(/^Critical/);
  expect(screen.getByText(/Start these nodes again/).closest("details")?.open).toBe(false);
  expect(screen.getByText(/status 404\. Attempts: 6/)).toBeTruthy();
});

it("silences one node for eight hours of the server's time, with a reason", async () => {
  const seen = stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "POST /alerts/mutes": () => [LIST],
  });
  show(<AlertsSection />);
  await userEvent.click(await screen.findByRole("button", { name: "New silence…" }));
  await userEvent.selectOptions(await screen.findByLabelText("Scope"), await screen.findByText("Node c"));
  await userEvent.selectOptions(screen.getByLabelText("Duration"), "8h");
  await userEvent.type(screen.getByLabelText("Reason"), "new disk");
  await userEvent.click(screen.getByRole("button", { name: "Silence" }));
  const until = new Date(AT + 8 * 3_600_000).toISOString();
  await waitFor(() =>
    expect(seen.find(({ method }) => method === "POST")?.body).toEqual({ until, node: "c", reason: "new disk" }),
  );
});

it("trims a space after a silence's pattern, which would match nothing", async () => {
  const seen = stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "POST /alerts/mutes": () => [LIST],
  });
  show(<AlertsSection />);
  await userEvent.click(await screen.findByRole("button", { name: "New silence…" }));
  await userEvent.selectOptions(await screen.findByLabelText("Scope"), "Pattern");
  await userEvent.type(screen.getByLabelText("Pattern"), "orders:* ");
  await userEvent.click(screen.getByRole("button", { name: "Silence" }));
  await waitFor(() =>
    expect(seen.find(({ method }) => method === "POST")?.body).toMatchObject({ pattern: "orders:*" }),
  );
});

it.each([
  ["mail:*", { pattern: "mail:*" }],
  ["App\\Mail:*", { pattern: "App\\\\Mail:*" }],
  ["mail:what?", { resource: "mail:what?" }],
])("in the default scope, the name %s silences %j", async (name, scope) => {
  const seen = stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "POST /alerts/mutes": () => [LIST],
  });
  show(<AlertsSection />);
  await userEvent.click(await screen.findByRole("button", { name: "New silence…" }));
  await userEvent.type(await screen.findByLabelText("Lock name"), name);
  await userEvent.click(screen.getByRole("button", { name: "Silence" }));
  await waitFor(() =>
    expect(seen.find(({ method }) => method === "POST")?.body).toEqual({ until: expect.any(String), ...scope }),
  );
});

it("lists the warnings that have not alerted, first those that will", async () => {
  const warning = { kind: "stuck", severity: "warning" } as const;
  const issues = [
    causeOf({ ...warning, id: "1", names: "mail", pendingAlert: { inMs: null, reason: "its work is progressing." } }),
    causeOf({ ...warning, id: "2", names: "export", pendingAlert: { inMs: 3.5 * 3_600_000 } }),
    causeOf({ kind: "stuck", severity: "critical", id: "3", names: "report" }),
  ];
  stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "GET /causes": () => [causeList(issues)],
  });
  show(<AlertsSection />);
  const pending = within(await screen.findByRole("region", { name: "Pending alerts" }));
  expect(pending.getAllByRole("listitem").map(({ textContent }) => textContent)).toEqual([
    expect.stringMatching(/export.*Alerts in 3h.* if nothing changes\.$/),
    expect.stringMatching(/mail.*Sends no alert: its work is progressing\.$/),
  ]);
  expect(pending.getByRole("link", { name: /export/ }).getAttribute("href")).toBe("/?cause=2");
});

it.each([
  { who: { role: "viewer", patterns: null }, reason: "requires the operator role; yours is viewer" },
  { who: { role: "operator", patterns: ["orders:*"] }, reason: "you may only change orders:*" },
])("disables what the server would refuse, with the reason: $reason", async ({ who, reason }) => {
  const seen = stubApi({
    "GET /alerts": () => [{ ...LIST, mutes: [MUTE] }],
    "GET /cluster": () => [clusterOf()],
    "GET /me": () => [{ name: "ann", permissions: [], clusters: null, ...who }],
  });
  show(<AlertsSection />);
  for (const name of ["Silence…", "End silence", "Send test"]) {
    const button = await screen.findByRole("button", { name: `${name} (${reason})` });
    expect(button.getAttribute("aria-disabled")).toBe("true");
    await userEvent.click(button);
  }
  expect(screen.queryByRole("dialog")).toBeNull();
  expect(seen.filter(({ method }) => method !== "GET")).toEqual([]);
});

it("does not show an unconfirmed alert as firing", async () => {
  const alerts = LIST.alerts.map((alert) => ({ ...alert, isUnconfirmed: true }));
  stubApi({ "GET /alerts": () => [{ ...LIST, alerts }], "GET /cluster": () => [clusterOf()] });
  show(<AlertsSection />);
  await screen.findByText("Unconfirmed");
  expect(screen.queryByText("Critical")).toBeNull();
});

it("says whether a test was delivered", async () => {
  let failure: string | null = "Webhook unreachable (ECONNREFUSED).";
  stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "POST /alerts/test": () => [{ isDelivered: failure === null, failure }],
  });
  show(<AlertsSection />);
  const button = await screen.findByRole("button", { name: "Send test" });
  await userEvent.click(button);
  expect(await screen.findByText("Webhook unreachable (ECONNREFUSED).")).toBeTruthy();
  failure = null;
  await userEvent.click(button);
  expect(await screen.findByText("Test delivered")).toBeTruthy();
});

it("says that a database outage stops tests and new silences, but not alerts", async () => {
  const cluster = clusterOf({ databaseOutage: { message: "connection refused", rulesLoaded: true } });
  stubApi({ "GET /alerts": () => [{ ...LIST, alerts: [] }], "GET /cluster": () => [cluster] });
  show(<AlertsSection />);
  expect((await screen.findByRole("note")).textContent).toMatch(/Alerts are still sent.*Test messages/);
  await userEvent.click(screen.getByRole("button", { name: "New silence…" }));
  expect((await screen.findByRole("dialog")).textContent).toContain("Database unavailable.");
});

it("links a resolved alert to its locks, and says how long it lasted", async () => {
  const alerts = LIST.alerts.map((alert) => ({ ...alert, endedAt: AT - 15_000, resources: ["mail", "report"] }));
  stubApi({ "GET /alerts": () => [{ ...LIST, alerts }], "GET /cluster": () => [clusterOf()] });
  show(<AlertsSection />);
  const link = await screen.findByRole("link", { name: "report" });
  expect(link.getAttribute("href")).toBe("/locks/report");
  expect(link.closest("li")?.textContent).toContain("lasted 45s");
});

it("has a row with its start for each time that an alert fired", async () => {
  const occurrences = [
    { title: "No quorum: 1 of 5 nodes vote", since: AT - 600_000, endedAt: AT - 580_000, resources: [] },
  ];
  const alerts = [{ ...LIST.alerts[0], endedAt: AT - 50_000, occurrences }];
  stubApi({ "GET /alerts": () => [{ ...LIST, alerts }], "GET /cluster": () => [clusterOf()] });
  show(<AlertsSection />);
  const rows = [...(await screen.findByRole("list", { name: "Alerts" })).children];
  expect(rows.map(({ textContent }) => textContent)).toEqual([
    // The offsets of time zones are multiples of 15 minutes.
    expect.stringMatching(/2 of 5.*:(59|14|29|44):00, lasted 10s/),
    expect.stringMatching(/1 of 5.*:(50|05|20|35):00, lasted 20s/),
  ]);
});

it("has no section for silences or deliveries while there are none", async () => {
  stubApi({ "GET /alerts": () => [{ ...LIST, deliveries: [] }], "GET /cluster": () => [clusterOf()] });
  show(<AlertsSection />);
  await screen.findByText("Notifications");
  expect(screen.queryByText(/silences|deliveries/i)).toBeNull();
});
