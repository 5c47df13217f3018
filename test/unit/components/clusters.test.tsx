import { screen } from "@testing-library/react";
import { afterEach, expect, it } from "vitest";
import { ClustersProvider } from "@/components/clusters/clusters-context";
import { ClustersSection } from "@/components/clusters/clusters-section";
import type { Cluster, Issue } from "@/lib/contract";
import { clearBrowser, show, stubApi } from "../../support/browser/browser-rig";
import { causeList, causeOf, clusterNode, clusterOf } from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

function open(cluster: Cluster, causes: readonly Issue[] = [], olderThanConsole = 0): void {
  stubApi({ "GET /cluster": () => [cluster], "GET /causes": () => [causeList(causes, { olderThanConsole })] });
  show(
    <ClustersProvider all={[{ id: "eu", label: "Europe", environment: null }]}>
      <ClustersSection />
    </ClustersProvider>,
  );
}

it.each([
  [true, "No issues"],
  [false, "Rules not loaded"],
])("during a database outage with rulesLoaded %s, a cluster shows %s", async (rulesLoaded, text) => {
  open(clusterOf({ databaseOutage: { message: "connection refused", rulesLoaded } }));
  expect((await screen.findByText(/No issues|Rules not loaded/)).textContent).toContain(text);
});

it("gives no all-clear while locks are older than the console", async () => {
  open(clusterOf(), [], 2);
  expect(await screen.findByText("2 locks are older than this console")).toBeTruthy();
  expect(screen.queryByText("No issues")).toBeNull();
});

it("does not claim that an outage affects no locks", async () => {
  open(clusterOf(), [causeOf({ kind: "no_quorum", trouble: "down", nodes: ["c", "d", "e"], locks: 0 })]);
  expect(await screen.findByText("affected locks unknown")).toBeTruthy();
});

it("says that a quarantine stops every client with the full restart guard", async () => {
  const nodes = [
    clusterNode("a"),
    clusterNode("b", { condition: "quarantined", voting: false, openToOthers: true }),
    clusterNode("c", { state: "down", voting: false, openToOthers: false }),
  ];
  open(clusterOf({ nodes, n: 3, quorum: 2, voting: 1, canLose: -1 }));
  expect(await screen.findByText(/Only clients without the full restart guard/)).toBeTruthy();
});

it("shows one database banner for all clusters", async () => {
  const cluster = clusterOf({ databaseOutage: { message: "connection refused", rulesLoaded: true } });
  stubApi({ "GET /cluster": () => [cluster], "GET /causes": () => [causeList([])] });
  show(
    <ClustersProvider all={["eu", "us"].map((id) => ({ id, label: id, environment: null }))}>
      <ClustersSection />
    </ClustersProvider>,
  );
  expect((await screen.findByRole("status")).textContent).toMatch(/Database unavailable.*connection refused/);
});
