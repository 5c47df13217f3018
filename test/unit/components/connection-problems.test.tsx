import { screen } from "@testing-library/react";
import userEvent from "@testing-library/user-event";
import { afterAll, afterEach, expect, it, vi } from "vitest";
import { ClustersProvider } from "@/components/clusters/clusters-context";
import { StaleBanner } from "@/components/layout/banners";
import { NodePanel } from "@/components/overview/node-panel";
import { LiveProvider } from "@/lib/web";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { FakeEventSource } from "../../support/fakes/fake-event-source";
import { causeOf, clusterNode, clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);
// A page remembers its cluster until it is loaded again.
afterAll(() => void vi.resetModules());

it("a refused login offers to edit the connection, and gives no advice on starting the server", async () => {
  stubApi({});
  window.history.replaceState(null, "", "/?cluster=shop");
  const node = clusterNode("a", { state: "down", voting: false, isLoginRefused: true, faults: ["WRONGPASS."] });
  const cluster = { ...clusterOf({ n: 1, quorum: 1, nodes: [node], voting: 0, canLose: -1 }), takenAt: null };
  const issue = causeOf({ kind: "no_quorum", severity: "critical", trouble: "not_voting", nodes: ["a"] });
  show(
    <ClustersProvider all={[{ id: "shop", label: "shop", environment: null, isDemo: false }]} mayConnect>
      <NodePanel issue={issue} cluster={cluster} issues={[issue]} />
    </ClustersProvider>,
  );
  expect(document.body.textContent).not.toMatch(/down|no lock can be|before you start/);
  await userEvent.click(screen.getByRole("button", { name: "Edit connection…" }));
  expect(await screen.findByRole("dialog", { name: "Edit shop" })).toBeTruthy();
});

it("a page whose connection was removed says so", async () => {
  vi.stubGlobal("EventSource", FakeEventSource);
  stubApi({ "GET /cluster": () => [{ code: "not_found", message: "Unknown cluster.", requestId: "r-1" }, 404] });
  show(
    <LiveProvider isOff={false}>
      <StaleBanner />
    </LiveProvider>,
  );
  await vi.waitFor(() => {
    for (let failure = 0; failure < 3; failure += 1) FakeEventSource.latest().fail();
  });
  await screen.findByRole("alert", {}, { timeout: 20_000 });
  expect(screen.getByRole("alert").textContent).toMatch(/this connection was removed.*Choose another cluster/);
});
