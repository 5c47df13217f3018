// Two consoles behind nginx, on one PostgreSQL behind PgBouncer, while the database, a console and the quorum fail.

import { expect, test } from "@playwright/test";
import type { AlertList, AuditEntry, History } from "@/lib/contract";
import { listPages, visitPage } from "../../support/browser/pages";
import { startConsole } from "../../support/console/console";
import { startAlertmanager } from "../../support/servers/alertmanager";
import { manualConfiguration, startNginx } from "../../support/servers/nginx";
import { startPgBouncer } from "../../support/servers/pgbouncer";
import { startPostgres } from "../../support/servers/postgres";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { sleep } from "../../tools/bench/support/bench";

const PATH = "/locks-console";
const LIVE_READS = ["/cluster", "/locks", "/locks/orders%3A42", "/causes", "/alerts", "/clients"];
const OTHER_READS = ["/audit", "/history", "/incidents", "/rules", "/locks/orders%3A42/notes"];
const PATIENCE_MS = 90_000;

const running: { stop(): Promise<unknown> }[] = [];
test.afterEach(async () => {
  for (const part of running.splice(0).reverse()) await part.stop();
});

function stopLater<Part extends (typeof running)[number]>(part: Part): Part {
  running.push(part);
  return part;
}

interface Reply<Data> {
  readonly path: string;
  /** 0 without a complete response. */
  readonly status: number;
  readonly data?: Data;
  readonly error?: unknown;
}

/** Reads, acquires and force-expires until it is stopped, and keeps every status. */
function startTraffic(url: string) {
  const replies: Reply<never>[] = [];
  const actions: { action: string; target: string; status: number }[] = [];
  let isStopped = false;

  async function request<Data>(path: string, body?: unknown): Promise<Reply<Data>> {
    const init =
      body === undefined
        ? {}
        : { method: "POST", body: JSON.stringify(body), headers: { "content-type": "application/json" } };
    try {
      const response = await fetch(`${url}/api/v1${path}`, { ...init, signal: AbortSignal.timeout(30_000) });
      const text = await response.text();
      const { data, error } = text.startsWith("{") ? JSON.parse(text) : { data: undefined, error: text };
      replies.push({ path: body === undefined ? path : `POST ${path}`, status: response.status, error });
      return { path, status: response.status, data };
    } catch (error) {
      replies.push({ path, status: 0, error });
      return { path, status: 0 };
    }
  }

  async function act(target: string): Promise<void> {
    const acquired = await request("/locks", { resources: [target], ttlMs: 10_000 });
    actions.push({ action: "lock.acquired", target, status: acquired.status });
    const lock = await request<{ holder: { fingerprint: string } | null }>(`/locks/${target}`);
    const fingerprint = lock.data?.holder?.fingerprint;
    if (fingerprint === undefined) return;
    const { status } = await request(`/locks/${target}/force-expire`, { fingerprint, reason: "holder crashed" });
    actions.push({ action: "lock.force_expired", target, status });
  }

  async function repeat(work: (round: number) => Promise<unknown>): Promise<void> {
    for (let round = 0; !isStopped; round += 1) await Promise.all([work(round), sleep(250)]);
  }

  const loops = [
    ...["a", "b", "c"].map((worker) => repeat((round) => act(`job-${worker}-${round}`))),
    ...[LIVE_READS, OTHER_READS].map((paths) => repeat((round) => request(paths[round % paths.length] ?? ""))),
  ];
  return {
    replies,
    actions,
    request,
    async untilActionsSucceed(): Promise<void> {
      const from = actions.length;
      const done = () =>
        actions.slice(from).filter(({ action, status }) => action === "lock.force_expired" && status === 200);
      await until(() => done().length >= 10, "ten more force-expires", PATIENCE_MS);
    },
    async readAuditLog(): Promise<AuditEntry[]> {
      const entries: AuditEntry[] = [];
      for (let query = ""; ;) {
        const { data } = await request<{ entries: AuditEntry[]; nextCursor: string | null }>(
          `/audit?limit=500${query}`,
        );
        entries.push(...(data?.entries ?? []));
        if (!data?.nextCursor) return entries;
        query = `&cursor=${data.nextCursor}`;
      }
    },
    async stop(): Promise<void> {
      isStopped = true;
      await Promise.all(loops);
    },
  };
}

test("pages, alerts, audit log and history survive the loss of the database, a console and the quorum", async ({
  page,
}) => {
  const postgres = stopLater(await startPostgres());
  const pgbouncer = stopLater(await startPgBouncer(await postgres.newDatabase(), { server_login_retry: 1 }));
  const alertmanager = stopLater(await startAlertmanager());
  const { servers } = stopLater(await startRedisServers(3));
  for (const { client } of servers) await client.set("orders:42", "0123456789abcdef0123456789abcdef", "PX", 600_000);
  const environment = {
    REDLOCK_DATABASE_URL: pgbouncer.url,
    REDLOCK_NODES: servers.map(({ url }, index) => `${url}#${"abc"[index]}`).join(","),
    REDLOCK_BASE_PATH: PATH,
    REDLOCK_ALLOW_INSECURE: "1",
    REDLOCK_TRUSTED_PROXIES: "127.0.0.1",
    REDLOCK_ALERTS: JSON.stringify([
      { url: alertmanager.url, form: "alertmanager", causes: ["no_quorum"], afterMs: 0 },
    ]),
  };
  const first = stopLater(await startConsole(environment));
  const second = stopLater(await startConsole(environment));
  // By default nginx would send the restarted console no requests for up to 10 seconds.
  const upstream = [first, second].map(({ url }) => `server ${new URL(url).host} max_fails=0;`).join(" ");
  const nginx = stopLater(
    await startNginx(manualConfiguration("http://consoles"), `upstream consoles { ${upstream} }`),
  );
  const url = nginx.url + PATH;
  const traffic = stopLater(startTraffic(url));

  const pageFaults: string[] = [];
  page.on("pageerror", (error) => pageFaults.push(`${page.url()}: ${error.message}`));
  page.on("response", (response) => {
    if (response.status() === 500) pageFaults.push(`500 from ${response.url()}`);
  });
  const visit = async (paths: readonly string[]): Promise<void> => {
    for (const path of paths) {
      await visitPage(page, url + path);
      await expect(page.getByRole("heading", { name: "Page error" }), path).toHaveCount(0);
    }
  };
  const expectFiring = (causes: string[]): Promise<void> =>
    expect
      .poll(async () => (await alertmanager.alerts()).map(({ labels }) => labels.cause), { timeout: PATIENCE_MS })
      .toEqual(causes);

  const expectActionsAuditedOnce = (): Promise<void> =>
    expect(async () => {
      const expected = traffic.actions
        .filter(({ status }) => status >= 200 && status < 300)
        .flatMap(({ action, target }) => [`${action} ${target} intent`, `${action} ${target} outcome`]);
      const entries = (await traffic.readAuditLog()).map(({ action, target, phase }) => `${action} ${target} ${phase}`);
      expect(
        expected.filter((entry) => !entries.includes(entry)),
        "missing",
      ).toEqual([]);
      expect(
        entries.filter((entry, index) => entries.indexOf(entry) !== index),
        "repeated",
      ).toEqual([]);
    }).toPass({ timeout: 30_000 });

  await traffic.untilActionsSucceed();

  await test.step("the database freezes and recovers", async () => {
    postgres.freeze();
    await visit(["/", "/history", "/alerts", "/locks"]);
    await expect(page.getByRole("link", { name: "orders:42" }).first()).toBeVisible();
    await until(() => traffic.actions.some(({ status }) => status === 503), "an action to be refused");
    postgres.thaw();
    await traffic.untilActionsSucceed();
  });

  await test.step("the database stops, and a console is killed", async () => {
    await postgres.crash();
    await visit(listPages());
    expect(traffic.replies.filter(({ status }) => [0, 502].includes(status))).toEqual([]);
    first.process.kill("SIGKILL");
  });

  const lostAt = Date.now();
  await test.step("the quorum is lost and regained without the database", async () => {
    for (const server of servers.slice(1)) server.pause();
    await expectFiring(["no_quorum"]);
    const { data } = await traffic.request<AlertList>("/alerts");
    expect(data?.alerts).toContainEqual(expect.objectContaining({ cause: "no_quorum", endedAt: null }));
    await visit(["/", "/nodes", "/alerts"]);
    await expect(page.getByText("No quorum: 1 of 3 nodes available").first()).toBeVisible();
    for (const server of servers.slice(1)) server.resume();
    await expectFiring([]);
  });
  // The history measures a moment after a change, so the alert can end first.
  const recordedBy = Date.now() + 5000;

  await test.step("the killed console starts without the database, which then returns", async () => {
    const restarted = stopLater(
      await startConsole({ ...environment, PORT: new URL(first.url).port, REDLOCK_DATA_DIR: first.dataFolder }),
    );
    await postgres.restart();
    for (const each of [restarted, second])
      await until(
        async () => (await each.send("GET", `${PATH}/api/v1/audit`)).status === 200,
        "the audit log",
        PATIENCE_MS,
      );
    await traffic.untilActionsSucceed();
    await expectActionsAuditedOnce();
    // The first kill met only refused actions.
    restarted.process.kill("SIGKILL");
    await traffic.untilActionsSucceed();
    await traffic.stop();
    await expectActionsAuditedOnce();
  });

  await test.step("the history has the outage and no gap", () =>
    expect(async () => {
      const { data } = await traffic.request<History>(`/history?kind=outage&from=${lostAt}&to=${recordedBy}`);
      expect(data?.events).toMatchObject([{ kind: "outage", voting: 1, until: expect.any(Number), isEndKnown: true }]);
      expect(data?.quorum.filter(({ voting }) => voting === null)).toEqual([]);
    }).toPass({ timeout: 30_000 }));

  await visit(["/", "/history", "/history?range=7d&kind=action"]);
  expect(await alertmanager.alerts()).toEqual([]);
  expect(pageFaults).toEqual([]);
  expect(traffic.replies.filter(({ status }) => status === 500)).toEqual([]);
  const isStarting = ({ error }: Reply<never>): boolean =>
    (error as { code?: string } | undefined)?.code === "starting";
  expect(
    traffic.replies.filter((reply) => LIVE_READS.includes(reply.path) && reply.status === 503 && !isStarting(reply)),
  ).toEqual([]);
});
