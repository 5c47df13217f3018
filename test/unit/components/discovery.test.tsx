import { screen, waitFor, within } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, vi } from "vitest";
import { DiscoveryPanel } from "@/components/discovery/discovery-panel";
import type { DiscoveryAnswer } from "@/lib/contract";
import { type Answer, clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);
const LINE = 'REDLOCK_KEY_PATTERNS="orders:* jobs:*"';

const LOCKS: DiscoveryAnswer["groups"][number] = {
  pattern: "jobs:*",
  type: "string",
  keys: 12,
  expiring: 12,
  covered: 0,
  nodes: ["a", "b"],
  certainty: "confirmed",
  looksLikeLock: "probable",
  label: "node-redlock, redis-py or compatible",
  why: ["12 of 12 look like node-redlock, redis-py or compatible (probable)."],
  examples: ["jobs:1", "jobs:2", "jobs:3"],
};
const CACHE: DiscoveryAnswer["groups"][number] = {
  ...LOCKS,
  pattern: "session:*",
  certainty: null,
  looksLikeLock: "no",
  label: null,
  expiring: 7,
  why: ["Neither the names nor the values look like locks."],
  examples: ["session:1"],
};

function answerOf(over: Partial<DiscoveryAnswer> = {}): DiscoveryAnswer {
  return {
    readAt: 1_800_000_000_000,
    nodes: [
      { node: "a", sampled: 2000, of: 51_000, complete: false, reason: null },
      { node: "b", sampled: 12, of: 12, complete: true, reason: null },
      { node: "c", sampled: 0, of: null, complete: false, reason: "down: connect ECONNREFUSED" },
    ],
    groups: [LOCKS, CACHE],
    moreGroups: 0,
    patterns: LINE,
    current: ["orders:*"],
    ...over,
  };
}

/** Opens the page and presses its button, once for each answer. */
async function sampled(...answers: readonly Answer[]) {
  let asked = 0;
  const seen = stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /rules": () => [{ rules: [], warning: null }],
    "GET /review": () => [{ readAt: 0, groups: [], moreGroups: 0 }],
    "GET /discovery": () => answers[asked++] ?? ERROR,
  });
  show(<DiscoveryPanel />);
  for (const count of answers.map((_, index) => index + 1)) {
    await userEvent.click(await screen.findByRole("button", { name: /^Sample (keys|again)$/ }));
    await waitFor(() => expect(asked).toBe(count));
    await screen.findByRole("button", { name: /^Sample (keys|again)$/ });
  }
  return seen;
}

const ERROR: Answer = [{ code: "internal", message: "Something went wrong.", requestId: "r-1" }, 500];

it("samples nothing before it is asked to", async () => {
  const seen = await sampled();
  expect(screen.getByRole("button", { name: "Sample keys" })).toBeTruthy();
  expect(seen.map(({ path }) => path)).not.toContain("/discovery");
});

it("says what looks like locks and why, and folds the data", async () => {
  await sampled([answerOf()]);
  const list = within(await screen.findByRole("list", { name: "Families" }));
  const locks = list.getByRole("listitem").textContent;
  const fold = screen.getByText("Probably data: 1 family").closest("details");
  const cache = fold?.querySelector("li")?.textContent;
  expect(fold?.open).toBe(false);
  expect(locks).toMatch(/^jobs:\*Confirmed locks · 12 sampled keys.*12 keys not monitored.*12 of 12 look.*jobs:3$/);
  expect(cache).toMatch(/^session:\*Probably data.*7 with TTL.*Neither/);
  expect(list.queryByRole("checkbox", { checked: true })).toBeNull();
});

it("says of each node how much was looked at, and why a node gave nothing", async () => {
  await sampled([answerOf()]);
  const panel = within(await screen.findByRole("list", { name: "Nodes sampled" }));
  expect(panel.getAllByRole("listitem").map(({ textContent }) => textContent)).toEqual([
    "a: 2,000 of 51,000 keys",
    "b: 12 keys (complete)",
    "c: not sampled · down: connect ECONNREFUSED",
  ]);
});

it("names the setting that limits which keys are read", async () => {
  await sampled([answerOf()]);
  expect(screen.getByText(/is monitored/).textContent).toMatch(/^Only orders:\* .*REDLOCK_KEY_PATTERNS/);
});

it("leaves out a confirmed family that is monitored", async () => {
  await sampled([answerOf({ current: null, groups: [{ ...LOCKS, covered: 12 }] })]);
  expect(screen.queryByText(/monitored/)).toBeNull();
  expect(screen.queryByText("jobs:*")).toBeNull();
});

it("tells nodes without keys from nodes without an answer", async () => {
  const nodes = answerOf().nodes;
  await sampled([answerOf({ groups: [], nodes: nodes.slice(1) })], [answerOf({ groups: [], nodes: nodes.slice(2) })]);
  expect(await screen.findByText("No node could be sampled")).toBeTruthy();
  clearBrowser();
  await sampled([answerOf({ groups: [], nodes: nodes.slice(1) })]);
  expect(await screen.findByText("No keys found")).toBeTruthy();
});

it("shows a failure with its next step, and keeps what was found before", async () => {
  await sampled([answerOf()], ERROR);
  const alert = await screen.findByRole("alert");
  expect(alert.textContent).toContain("Something went wrong.");
  expect(alert.textContent).toContain("Try again");
  expect(screen.getByText("jobs:*")).toBeTruthy();
});

it("says that it is at work and when it is done, and takes no second order meanwhile", async () => {
  let settle = (_: Response): void => undefined;
  const fetched = vi.fn((_url: string) => new Promise<Response>((resolve) => (settle = resolve)));
  vi.stubGlobal("fetch", fetched);
  show(<DiscoveryPanel />);
  await userEvent.click(screen.getByRole("button", { name: "Sample keys" }));
  await waitFor(() => expect(screen.getAllByRole("status").at(-1)?.textContent).toContain("Sampling"));
  const button = screen.getByRole("button", { name: /^Sample keys/ });
  expect(button.getAttribute("aria-disabled")).toBe("true");
  await userEvent.keyboard("{Enter}");
  await userEvent.click(button);
  expect(fetched.mock.calls.filter(([url]) => url.includes("/discovery"))).toHaveLength(1);
  settle(new Response(JSON.stringify({ data: answerOf() })));
  expect(await screen.findByText("jobs:*")).toBeTruthy();
  expect(screen.getByText("Sampled 2 families").getAttribute("role")).toBe("status");
  // Who pressed it with the keyboard is still there.
  expect(document.activeElement?.textContent).toBe("Sample again");
});
