import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parse } from "yaml";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { DASHBOARD, interpolate } from "../../support/console/prometheus";
import { freePort } from "../../support/servers/redis-server";

/** The default cluster, which has no label, and two named ones. */
const METRICS = 'redlock_quorum 3\nredlock_quorum{cluster="shop"} 2\nredlock_quorum{cluster="mail"} 1\n';

/** Starts a Prometheus whose target has the label `cluster`. @returns runs a query, and lists its `cluster` labels */
async function scrapeWithClusterLabel(jobOptions: object): Promise<(query: string) => Promise<string[]>> {
  const target = createServer((_, response) => response.setHeader("content-type", "text/plain").end(METRICS));
  await once(target.listen(0, "127.0.0.1"), "listening");
  const targets = [`127.0.0.1:${(target.address() as AddressInfo).port}`];
  const job = { job_name: "console", static_configs: [{ targets, labels: { cluster: "kubernetes" } }], ...jobOptions };
  const folder = mkdtempSync(join(tmpdir(), "redlock-prometheus-"));
  const config = join(folder, "config.yml");
  writeFileSync(config, JSON.stringify({ global: { scrape_interval: "1s" }, scrape_configs: [job] }));
  const address = `127.0.0.1:${await freePort()}`;
  const flags = [`--config.file=${config}`, `--storage.tsdb.path=${folder}/data`, `--web.listen-address=${address}`];
  const child = spawn(requireProgram("prometheus"), flags, { cwd: folder, stdio: "ignore" });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await exited;
    target.close();
    rmSync(folder, { recursive: true });
  });
  return async (query) => {
    const { data } = await (await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`)).json();
    return data.result.map(({ metric }: { metric: { cluster: string } }) => metric.cluster).sort();
  };
}

test("the manual's relabeling lets the dashboard select the console's clusters when the target has a cluster label", async () => {
  const block = /```yaml\n(metric_relabel_configs.+?)```/s.exec(readFileSync("docs/monitoring.md", "utf8"))?.[1] ?? "";
  const [plain, relabeled] = [await scrapeWithClusterLabel({}), await scrapeWithClusterLabel(parse(block))];
  const listed = interpolate(DASHBOARD.templating.list.find(({ regex }) => regex)?.query.query ?? "");
  const clusters = listed.replace(/^query_result\((.*)\)$/, "$1");
  const patience = { timeout: 120_000 };
  await expect.poll(() => plain(clusters), patience).toEqual(["kubernetes"]);
  await expect.poll(() => relabeled(clusters), patience).toEqual(["(default cluster)?", "mail", "shop"]);
  expect(await relabeled('redlock_quorum{target_cluster="kubernetes",exported_cluster=""}')).toHaveLength(3);
});
