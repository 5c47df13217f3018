// Two built consoles on one PostgreSQL and three Redis servers, behind a load balancer without sticky sessions.

import { createHash, randomUUID } from "node:crypto";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { request } from "node:http";
import { expect, test } from "@playwright/test";
import type { LockList } from "@/lib/contract";
import { openPage } from "../browser/open-page";
import { startPostgres } from "../servers/postgres";
import { freePort } from "../servers/redis-server";
import { type CommandLine, makeCommandLine } from "./command-line";
import { type RunningConsole, startConsole } from "./console";

const TOKEN = "token-of-the-team";
const HEADERS = { authorization: `Bearer ${TOKEN}`, "content-type": "application/json" };
const PUBLIC_HOST = "locks.example.com";
const SLOW = { timeout: 240_000 };

interface PairTrial {
  /** More than one page. */
  readonly count: number;
  readonly sorts: readonly string[];
  /** Adds the tests that take minutes and both cores, which would starve the browser tests beside them in CI. */
  readonly isComplete: boolean;
  startBalancer(ports: readonly number[], defer: (stop: () => void) => void): Promise<number>;
}

/** On a busy machine, a console can fall behind for a moment, and says so. */
function getExpectedCode(err: string): number {
  return err.includes("The list is incomplete") ? 3 : 0;
}

export function testPair({ count, sorts, isComplete, startBalancer }: PairTrial): void {
  const names = Array.from({ length: count }, (_, id) => `lock:job:${id}`);
  const stops: (() => unknown)[] = [];
  const consoles: RunningConsole[] = [];
  let cli: CommandLine;
  let settings: Record<string, string>;
  let url: string;

  const run = (...words: string[]) => cli.run([...words, "--url", url], { REDLOCK_TOKEN: TOKEN });
  const listKeys = () => cli.servers[0]?.client.keys("lock:job:*");
  const set = (name: string, value: string = randomUUID(), ttlMs: number = 3_600_000) =>
    Promise.all(cli.servers.map(({ client }) => client.set(name, value, "PX", ttlMs)));

  async function ask(running: RunningConsole | undefined, path: string, body?: object) {
    const init = { headers: HEADERS, ...(body && { method: "POST", body: JSON.stringify(body) }) };
    return (await (await fetch(`${running?.url}/api/v1/${path}`, init)).json()).data;
  }

  async function waitUntilListed(q: string, total: number): Promise<void> {
    for (const each of consoles)
      await expect
        .poll(() => ask(each, `locks?q=${q} is:held is:confirmed&limit=1`), SLOW)
        .toMatchObject({ total, scan: { gaps: [] } });
  }

  async function acquireAll(family: string): Promise<void> {
    await Promise.all(names.map((name) => set(name.replace("job", family))));
    await waitUntilListed(`lock:${family}:*`, count);
  }

  async function acquireAgainWithSameValue(name: string): Promise<void> {
    const value = await cli.servers[0]?.client.get(name);
    await Promise.all(cli.servers.map(({ client }) => client.del(name)));
    await set(name, String(value), 3_700_000);
  }

  async function restart(index: number, changed: Record<string, string> = {}): Promise<void> {
    const old = consoles[index] as RunningConsole;
    await old.stop();
    // A write can time out on a busy machine, and only the soak has an idle one.
    if (isComplete) expect(old.output()).not.toMatch(/cannot be written/);
    consoles[index] = await startConsole({ ...settings, ...changed, PORT: new URL(old.url).port });
  }

  test.describe.configure({ mode: "serial", timeout: 900_000 });

  test.beforeAll(async () => {
    cli = await makeCommandLine();
    stops.push(cli.remove);
    const postgres = await startPostgres();
    stops.push(postgres.stop, () => Promise.all(consoles.map((each) => each.stop())));
    const sha256 = createHash("sha256").update(TOKEN).digest("hex");
    settings = {
      REDLOCK_NODES: cli.nodes.join(),
      REDLOCK_NODE_TIMEOUT_MS: "10000",
      REDLOCK_DATABASE_URL: await postgres.newDatabase(),
      REDLOCK_TOKENS: JSON.stringify([{ name: "team", role: "admin", sha256 }]),
      REDLOCK_PUBLIC_URL: `https://${PUBLIC_HOST}`,
      REDLOCK_ALLOWED_HOSTS: PUBLIC_HOST,
    };
    const ports = [await freePort(), await freePort()];
    for (const port of ports) consoles.push(await startConsole({ ...settings, PORT: String(port) }));
    url = `http://127.0.0.1:${await startBalancer(ports, (stop) => stops.push(stop))}`;
    expect(await run("rules", "add", "lock:*", "--yes")).toMatchObject({ code: 0 });
    await acquireAll("job");
  });

  test.afterAll(async () => {
    for (const stop of stops.reverse()) await stop();
  });

  test("the session cookie is Secure for the public host, but not for a port-forward", async () => {
    const logIn = async (host: string): Promise<string> => {
      const sent = request(`${url}/api/v1/session`, {
        method: "POST",
        headers: { host, "content-type": "application/json" },
      });
      const [response] = await once(sent.end(JSON.stringify({ token: TOKEN })), "response");
      return String(response.resume().headers["set-cookie"]);
    };
    expect(await logIn(PUBLIC_HOST)).toMatch(/SameSite=Lax; Secure$/);
    expect(await logIn("localhost:8080")).toMatch(/SameSite=Lax$/);
  });

  test("list has each match once", async () => {
    await expect.poll(async () => (await run("list", "lock:job:*")).code, SLOW).toBe(0);
    for (const sort of sorts) {
      const { code, out, err } = await run("list", "lock:job:*", `--sort=${sort}`, "--json");
      expect(code, err).toBe(getExpectedCode(err));
      expect((JSON.parse(out) as LockList).locks.map(({ resource }) => resource).sort(), sort).toEqual(
        names.toSorted(),
      );
    }
  });

  if (isComplete)
    test("the page exports all matches, and force-expires the previewed holds but no later one", async ({ page }) => {
      // Drawing animations without a GPU takes the processor from the consoles.
      await page.emulateMedia({ reducedMotion: "reduce" });
      await page.request.post(`${url}/api/v1/session`, { data: { token: TOKEN } });
      await openPage(page, `${url}/locks?q=lock:job:*`);
      const saving = page.waitForEvent("download", SLOW);
      await page.getByRole("button", { name: "Export", exact: true }).click();
      await page.getByRole("menuitem", { name: /CSV/ }).click();
      const saved = await readFile(await (await saving).path(), "utf8");
      expect(saved.match(/^lock:job:\d+/gm)?.sort()).toEqual(names.toSorted());

      await page.getByRole("checkbox", { name: "Select all" }).click();
      await page.getByRole("button", { name: /^Select all .* matches/ }).click();
      await page.keyboard.press("Enter");
      const dialog = page.getByRole("dialog");
      await dialog.getByLabel(`${count.toLocaleString("en-US")} held`).check(SLOW);
      await set("lock:job:7");
      await acquireAgainWithSameValue("lock:job:8");
      await dialog.getByLabel("Reason").fill("the workers have stopped");
      await dialog.getByLabel(/to confirm/).fill(String(count));
      await dialog.getByRole("button", { name: /^Force-expire/ }).click();
      await expect(dialog.getByRole("button", { name: "Done" })).toBeVisible(SLOW);
      expect((await listKeys())?.sort()).toEqual(["lock:job:7", "lock:job:8"]);
    });

  if (isComplete)
    test("a command force-expires the holds of its dry run", async () => {
      await acquireAll("mail");
      const words = ["force-expire", "--search", "lock:mail:*", "--include", "held"];
      const { previewId } = JSON.parse((await run(...words, "--dry-run", "--json")).out);
      const { code, out, err } = await run(
        ...words,
        "--preview",
        previewId,
        "--count",
        String(count),
        "--reason",
        "test",
        "--yes",
      );
      expect(code, out + err).toBe(getExpectedCode(err));
      expect(await cli.servers[0]?.client.keys("lock:mail:*")).toEqual([]);
    });

  for (const state of ["was running", "started later", "names its nodes differently"])
    test(`a console that ${state} applies the other's preview, and spares a later hold with the same value`, async () => {
      const prefix = `lock:${state.split(" ")[0]}:`;
      await Promise.all([set(`${prefix}later`), set(`${prefix}same`)]);
      await waitUntilListed(prefix, 2);
      const { locks }: LockList = await ask(consoles[0], `locks?q=${prefix}&sort=resource`);
      const items = locks.map(({ resource, holder }) => ({ resource, fingerprint: holder?.fingerprint }));
      const preview = await ask(consoles[0], "locks/bulk/force-expire", {
        items,
        statuses: "any",
        reason: "test",
        dryRun: true,
      });
      await acquireAgainWithSameValue(`${prefix}later`);
      if (state === "started later") await restart(1);
      if (state === "names its nodes differently")
        await restart(1, { REDLOCK_NODES: cli.nodes.map((node) => `${node}2`).join() });
      await expect.poll(() => ask(consoles[1], `locks?q=${prefix}`)).toMatchObject({ total: 2, scan: { gaps: [] } });
      const chosen = items.map((item, index) => ({ ...item, holdId: preview.items[index].answer.holdId }));
      expect(
        await ask(consoles[1], "locks/bulk/force-expire", { items: chosen, statuses: "any", reason: "test" }),
      ).toMatchObject({
        items: [{ error: { code: "lock_changed" } }, { answer: { outcome: "expired" } }],
      });
    });

  if (isComplete)
    test("watch continues through a rolling restart, and exits with 3 when both consoles stay away", async () => {
      await acquireAll("report");
      const { child, finished, output } = cli.start(["watch", "--json", "--url", url], { REDLOCK_TOKEN: TOKEN });
      stops.push(() => child.kill());
      let notes = "";
      child.stderr.on("data", (text) => {
        notes += text;
      });
      await expect.poll(() => notes).toContain("Watching");
      for (const index of [0, 1]) await restart(index);
      await expect.poll(() => notes.split("Reconnecting.").at(-1)).toContain("gap from");
      await set("lock:after");
      await expect.poll(output).toContain("lock:after");
      await Promise.all(consoles.map((each) => each.stop()));
      const { code, out, err } = await finished;
      expect([code, err]).toEqual([3, expect.stringContaining("Could not reconnect")]);
      const lines = out.trim().split("\n");
      expect(lines.filter((line) => typeof JSON.parse(line).id !== "string")).toEqual([]);
    });
}
