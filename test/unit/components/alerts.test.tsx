import { screen, waitFor } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it } from "vitest";
import { AlertsSection } from "@/components/alerts/alerts-section";
import { ALERT_CAUSES, type AlertList } from "@/lib/api/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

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
      ...{ state: "failed", tries: 6, failure: "It answered with status 404." },
    },
  ],
};

const MUTE = { id: "m", until: AT + 60_000, cause: null, node: null, reason: null, person: "olga" };

afterEach(clearBrowser);

it("shows what is wrong, what to do, and which message failed", async () => {
  stubApi({ "GET /alerts": () => [LIST], "GET /cluster": () => [clusterOf()] });
  show(<AlertsSection />);
  const link = await screen.findByRole("link", { name: "No quorum: 2 of 5 nodes vote" });
  expect(link.getAttribute("href")).toBe("/nodes");
  expect(screen.getByText("Start these nodes again.")).toBeTruthy();
  expect(screen.getByText(/status 404\. Tried 6 times\./)).toBeTruthy();
});

it("mutes one node for two hours of the server's time, with a reason", async () => {
  const seen = stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "POST /alerts/mutes": () => [LIST],
  });
  show(<AlertsSection />);
  await userEvent.selectOptions(
    await screen.findByLabelText("Send no messages about"),
    await screen.findByText("node c"),
  );
  await userEvent.selectOptions(screen.getByLabelText("For"), "2 hours");
  await userEvent.type(screen.getByLabelText("Reason"), "new disk");
  await userEvent.click(screen.getByRole("button", { name: "Mute" }));
  const until = new Date(AT + 2 * 3_600_000).toISOString();
  await waitFor(() => expect(seen.at(-1)?.body).toEqual({ until, node: "c", reason: "new disk" }));
});

it.each([
  { who: { role: "viewer", patterns: null }, reason: "this needs the role operator, and yours is viewer" },
  { who: { role: "operator", patterns: ["orders:*"] }, reason: "you may only change orders:*" },
])("disables what the server would refuse, with the reason: $reason", async ({ who, reason }) => {
  const seen = stubApi({
    "GET /alerts": () => [{ ...LIST, mutes: [MUTE] }],
    "GET /cluster": () => [clusterOf()],
    "GET /me": () => [{ name: "ann", permissions: [], clusters: null, ...who }],
  });
  show(<AlertsSection />);
  for (const name of ["Mute", "End now", "Send a test"]) {
    const button = await screen.findByRole("button", { name: `${name} (${reason})` });
    expect(button.getAttribute("aria-disabled")).toBe("true");
    await userEvent.click(button);
  }
  await userEvent.type(screen.getByLabelText("Reason"), "new disk{Enter}");
  expect(seen.filter(({ method }) => method !== "GET")).toEqual([]);
});

it("says whether a test was delivered", async () => {
  let failure: string | null = "It cannot be reached (ECONNREFUSED).";
  stubApi({
    "GET /alerts": () => [LIST],
    "GET /cluster": () => [clusterOf()],
    "POST /alerts/test": () => [{ isDelivered: failure === null, failure }],
  });
  show(<AlertsSection />);
  const button = await screen.findByRole("button", { name: "Send a test" });
  await userEvent.click(button);
  expect(await screen.findByText("It cannot be reached (ECONNREFUSED).")).toBeTruthy();
  failure = null;
  await userEvent.click(button);
  expect(await screen.findByText("The test was delivered.")).toBeTruthy();
});
