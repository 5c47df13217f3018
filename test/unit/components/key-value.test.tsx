import { act, screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterEach, expect, it, onTestFinished, vi } from "vitest";
import { ClustersProvider } from "@/components/clusters/clusters-context";
import { LockSection } from "@/components/locks/detail/lock-section";
import type { KeyValue } from "@/lib/contract";
import { isSessionOver } from "@/lib/web/requests/session-end";
import { type Answer, clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import * as navigation from "../../support/fakes/next-navigation";
import { clusterOf, HELD_SPECS, lockDetail, lockView } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const HELD = lockDetail(lockView("held", HELD_SPECS, { resource: "job" }));
const LOCK = { ...HELD, nodes: HELD.nodes.map((node) => ({ ...node, type: "hash" })) };
const READING: KeyValue = {
  readAt: LOCK.readAt,
  values: [
    {
      nodes: ["a", "b"],
      type: "hash",
      lines: [{ field: "pid", text: "<img src=x>", comment: "cut: 2,000 bytes in all" }],
      notes: ["Showing 1 of 200 fields."],
    },
  ],
  unread: [{ node: "c", reason: "connection refused" }],
};

function showLock(me: object, showsValues: true | undefined, answer: Answer = [READING]): () => number {
  const seen = stubApi({
    "GET /me": () => [{ name: "ann", role: "admin", patterns: null, clusters: null, permissions: [], ...me }],
    "GET /cluster": () => [{ ...clusterOf(), showsValues }],
    "GET /locks/job": () => [LOCK],
    "POST /locks/job/value": () => answer,
  });
  show(<LockSection id="job" resource="job" />);
  return () => seen.filter(({ path }) => path.endsWith("/value")).length;
}

it("reads the value only on request, shows it as text, and forgets it when hidden", async () => {
  const countReads = showLock({}, true);
  const button = await screen.findByText("Show value");
  expect(countReads()).toBe(0);
  await userEvent.click(button);
  expect((await screen.findByLabelText("Stored value")).textContent).toMatch(
    /On a, b \(hash\).*pid: <img src=x> cut: 2,000 bytes in allShowing 1 of 200 fields.Node c was not read/,
  );
  await userEvent.click(screen.getByText("Hide value"));
  expect(screen.queryByLabelText("Stored value")).toBeNull();
  await userEvent.click(screen.getByText("Show value"));
  await screen.findByLabelText("Stored value");
  expect(countReads()).toBe(2);
});

it("drops the value when the session ends, so that the next person to log in does not see it", async () => {
  showLock({}, true);
  await userEvent.click(await screen.findByText("Show value"));
  await screen.findByLabelText("Stored value");
  act(() => isSessionOver.set(true));
  expect(screen.queryByLabelText("Stored value")).toBeNull();
  act(() => isSessionOver.set(false));
  expect(screen.queryByLabelText("Stored value")).toBeNull();
});

it("says why the console refused", async () => {
  showLock({}, true, [{ code: "forbidden", message: "This key is outside the patterns.", requestId: "r" }, 403]);
  await userEvent.click(await screen.findByText("Show value"));
  await screen.findByText(/outside the patterns/);
});

it.each([
  [{}, undefined, "Turn on values", /--show-values/],
  [{ role: "operator" }, true, "Value hidden", /Only an admin/],
  [{ patterns: ["orders:*"] }, true, "Value hidden", /Only an admin/],
] as const)(
  "offers %j the command for the key's type where showsValues is %s",
  async (me, showsValues, label, hint) => {
    showLock(me, showsValues);
    await userEvent.click(await screen.findByText(label));
    expect(screen.getByRole("tooltip").textContent).toMatch(hint);
    await userEvent.click(screen.getByText("Read with redis-cli"));
    screen.getByText(/^redis-cli .* HGETALL 'job'/);
    expect(screen.queryByText("Show value")).toBeNull();
  },
);

it("leads the admin of a saved connection to its form, where values are still off", { timeout: 20_000 }, async () => {
  // The real address stays unchanged, because the page's module would remember its cluster for other tests.
  vi.spyOn(navigation, "useSearchParams").mockReturnValue(new URLSearchParams("cluster=own"));
  vi.spyOn(window.location, "replace").mockReturnValue();
  onTestFinished(() => void vi.restoreAllMocks());
  stubApi({
    "GET /me": () => [{ name: "ann", role: "admin", patterns: null, clusters: null, permissions: [] }],
    "GET /cluster": () => [clusterOf()],
    "GET /locks/job": () => [LOCK],
    "GET /connections": () => [{ connections: [{ id: "own", nodes: "redis://a", settings: [], keptAlive: [] }] }],
  });
  show(
    <ClustersProvider mayConnect all={[{ id: "own", label: "own", environment: null, isDemo: false }]}>
      <LockSection id="job" resource="job" />
    </ClustersProvider>,
  );
  await userEvent.click(await screen.findByText("Turn on values…"));
  await screen.findByText("Edit own");
  expect(await screen.findByLabelText(/^Show values/)).toHaveProperty("checked", false);
});
