import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { resourceIdOf } from "@/lib/contract";
import { callApi } from "../../support/console/api";
import { startConsoleForFile } from "../../support/console/api-console";
import { untilProbed } from "../../support/console/maintenance";
import { traceDuring } from "../../support/locks/trace-during";
import { withMarkedText } from "../../support/marked-text.mjs";
import { Authority } from "../../support/servers/certificates";
import { imitate } from "../../support/servers/imitation";
import { PROVIDERS } from "../../support/servers/providers";
import { IS_SOAK } from "../../support/soak";

/** The first provider with each set of features. */
const ONE_OF_EACH_KIND = PROVIDERS.filter(
  (provider) => provider === PROVIDERS.find(({ supports }) => isDeepStrictEqual(supports, provider.supports)),
);

const ca = new Authority();
const certificate = ca.issue("server");
afterAll(() => ca.remove());
startConsoleForFile((env) => {
  env.REDLOCK_NODE_TIMEOUT_MS = "5000";
});

test.each(IS_SOAK ? PROVIDERS : ONE_OF_EACH_KIND)("the main job works on an imitation of $name", async (provider) => {
  const { supports } = provider;
  const { url, server, stop } = await imitate(provider, certificate);
  const id = `provider-${PROVIDERS.indexOf(provider)}`;
  const send = async (path: string, body?: object) =>
    (await callApi(`${path}?cluster=${id}`, { method: body ? "POST" : "GET", body })).json();
  onTestFinished(async () => {
    await callApi(`connections/${id}`, { method: "DELETE" });
    await stop();
  });

  const tlsCa = provider.isTls && readFileSync(ca.cert, "utf8");
  const form = { id, nodes: url, keyPatterns: "job:*", tlsCa };
  const findings = await (await callApi("connections", { method: "POST", body: form })).text();
  expect(findings).toContain('"outcome":"passed"');
  expect(findings).toContain("Locks can be freed");
  expect(findings).toContain(supports.tracking ? "Tracking works" : "Tracking is not available");
  expect(/evict/.test(findings), findings).toBe(provider.evictionPolicy !== null);
  expect(/flushes may go unnoticed/.test(findings), findings).toBe(!supports.flushes);

  const lock = `locks/${resourceIdOf("job:stuck")}`;
  const acquire = () => server.client.set("job:stuck", randomUUID(), "PX", 120_000, "NX");
  await acquire();
  const modeReason = supports.tracking ? null : expect.stringContaining("CLIENT TRACKING is refused");
  await expect
    .poll(async () => (await send("locks")).data)
    .toMatchObject({ locks: [{ resource: "job:stuck", verdict: "held" }], scan: { nodes: [{ modeReason }] } });
  expect((await send("causes")).data.causes).toEqual([]);
  const { fingerprint } = (await send(lock)).data.holder;
  const { holdId } = (await send(`${lock}/force-expire`, { fingerprint, reason: "stuck", dryRun: true })).data;
  expect(await send(`${lock}/force-expire`, { fingerprint, holdId, reason: "stuck" })).toMatchObject({
    data: { outcome: "expired" },
  });
  expect(await acquire()).toBe("OK");

  const { token } = (await send("locks", { resources: ["job:manual"], ttlMs: 60_000 })).data.lock;
  expect(await server.client.get("job:manual")).toBe(token);

  const tracing = send(`${lock}/trace`, { durationMs: 30_000 });
  if (supports.traces) {
    const { data } = await traceDuring(server.client, tracing, acquire);
    expect(data.steps).toMatchObject([{ kind: "refused" }]);
  } else expect(JSON.stringify(await tracing)).toContain("unknown command");

  if (supports.flushes) {
    await untilProbed(server);
    await server.client.flushdb();
    await expect
      .poll(async () => JSON.stringify((await send(`${lock}/holds`)).data.holds[0]))
      .toMatch(/"(lostBy|mayBeLostBy)":"flush"/);
  }

  await server.kill();
  await expect.poll(async () => (await send("cluster")).data.up).toBe(0);
});

test("docs/connecting.md has the table of these profiles; `--update` writes it", async () => {
  const page = resolve("docs/connecting.md");
  const labels = {
    tracking: "tracking",
    traces: "traces and [Identify holders](identify-holders.md)",
    flushes: "detection of flushes and restarts",
  } as const;
  const rows = PROVIDERS.map(({ name, sources, supports, evictionPolicy, isCluster }) => {
    const missing: string[] = Object.entries(labels).flatMap(([key, label]) =>
      supports[key as keyof typeof labels] ? [] : label,
    );
    if (isCluster) missing.push("restart guard");
    return `| [${name}](${sources[0]}) | ${missing.join("; ") || "nothing"} | ${evictionPolicy ? "yes" : "no"} |`;
  });
  const table = ["| Service | Missing | Evicts locks when full |", "|---|---|---|", ...rows].join("\n");
  await expect(withMarkedText(readFileSync(page, "utf8"), "providers", table)).toMatchFileSnapshot(page);
});
