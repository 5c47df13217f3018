import { act, screen, waitFor } from "@testing-library/react";
import useSWR from "swr";
import { afterEach, expect, it } from "vitest";
import { useAudit, useCluster, useLock, useLocks } from "@/lib/web";
import { keys } from "@/lib/web/requests/keys";
import { applyEvent } from "@/lib/web/stream/live-provider";
import { allowSkippingTime, clearBrowser, show, skipTime, stubApi } from "../../support/browser/browser-rig";
import {
  clusterNode,
  clusterOf,
  HELD_SPECS,
  lockDetail,
  lockList,
  lockView,
  pageNowOf,
  scanOf,
} from "../../support/fakes/view-fixtures";

afterEach(clearBrowser);

const URL = "/api/v1/events?sort=verdict&offset=0&limit=300&watch=orders%253A42";
const lock = lockView("held", HELD_SPECS);

function Probe() {
  const cluster = useCluster();
  const locks = useLocks({ q: "", preset: "all", sort: "verdict" }, { offset: 0, limit: 300 });
  const audit = useAudit();
  return (
    <p>
      {cluster.kind === "ready" ? `voting ${cluster.data.voting}` : cluster.kind},{" "}
      {locks.kind === "ready" ? `${locks.data.rows.length} locks` : locks.kind},{" "}
      {audit.kind === "ready" ? `${audit.data.entries.length} actions` : audit.kind}
    </p>
  );
}

it("shows what the stream brings, and asks again only for what was done while there was none", async () => {
  const seen = stubApi({
    "GET /cluster": () => [clusterOf()],
    "GET /locks": () => [lockList([])],
    "GET /audit": () => [{ entries: [], nextCursor: null }],
  });
  show(<Probe />, { cache: "shared" });
  await screen.findByText("voting 5, 0 locks, 0 actions");
  const asked = seen.length;
  const other = lockView("held", HELD_SPECS, { resource: "orders:43" });
  act(() => {
    applyEvent(
      "snapshot",
      {
        cluster: clusterOf({ voting: 4 }),
        locks: [lock],
        total: 1,
        scan: scanOf(5),
        readAt: lock.readAt,
        page: pageNowOf([lock]),
      },
      URL,
    );
    const page = pageNowOf([lock, other]);
    applyEvent("locks", { changed: [other], removed: [], scan: scanOf(5), readAt: lock.readAt, page }, URL);
    applyEvent("cluster", clusterOf({ voting: 3 }), URL);
    const entry = {
      id: "1",
      correlationId: "k",
      at: 1,
      actor: "op",
      action: "lock.revoked",
      target: "x",
      details: null,
    };
    applyEvent("action", { ...entry, phase: "intent", reason: null, outcome: null }, URL);
    applyEvent("action", { ...entry, id: "2", phase: "outcome", reason: null, outcome: "revoked" }, URL);
  });
  await screen.findByText("voting 3, 2 locks, 1 actions");
  // The request waits if another test file has just made the same one.
  await expect.poll(() => seen.slice(asked).map(({ path }) => path), { timeout: 5000 }).toEqual(["/audit"]);
});

/** Unlike `useLock`, this never polls. */
function OpenLock({ read }: { readonly read: () => Promise<number> }) {
  const { data } = useSWR(keys.lock("stock"), read);
  return <p>{`${useCluster().kind}, reads: ${data}`}</p>;
}

it("reads an open lock again when the state of its servers changes, and not for their figures", async () => {
  const finding = { kind: "no_replica", headline: "No replica is in sync", effect: "", nextStep: "" } as const;
  const clusterAt = (uptimeMs: number, findings: (typeof finding)[] = []) => {
    const servers = [{ servers: [{ address: "p:1", role: "primary" as const, uptimeMs }], findings }];
    return clusterOf({ nodes: [clusterNode("a", { servers })] });
  };
  let reads = 0;
  stubApi({ "GET /cluster": () => [clusterAt(0)] });
  show(<OpenLock read={async () => ++reads} />, { cache: "shared" });
  await screen.findByText("ready, reads: 1");
  const url = URL.replace(/watch=.*/, "watch=stock");
  await act(async () => applyEvent("cluster", clusterAt(1000), url));
  expect(reads).toBe(1);
  await act(async () => applyEvent("cluster", clusterAt(2000, [finding]), url));
  await screen.findByText("ready, reads: 2");
});

function Renewals() {
  return <p>renewals: {useLock(lock.id).data?.renewals}</p>;
}

it("updates a lock that changes again before each response arrives", async () => {
  allowSkippingTime();
  const responses: (() => void)[] = [];
  stubApi({
    [`GET /locks/${lock.id}`]: async () => {
      const renewals = responses.length;
      await new Promise<void>((resolve) => responses.push(resolve));
      return [lockDetail({ ...lock, renewals })];
    },
  });
  const change = () =>
    act(async () => {
      const page = pageNowOf([lock]);
      applyEvent("locks", { changed: [lock], removed: [], scan: scanOf(5), readAt: lock.readAt, page }, URL);
    });
  show(<Renewals />, { cache: "shared" });
  await waitFor(() => expect(responses).toHaveLength(1));
  await change();
  for (const renewals of [1, 2]) {
    await skipTime(1000);
    await waitFor(() => expect(responses.length).toBeGreaterThan(renewals));
    await change();
    responses[renewals]?.();
    await screen.findByText(`renewals: ${renewals}`);
  }
});
