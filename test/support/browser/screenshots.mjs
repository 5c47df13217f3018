// Takes the screenshots for the README and the manual, on its own console with demonstration clients.
// Run it with `npm run screenshots`; the pictures land in public/screenshots. Names from `PARTS`, as in
// `-- connect trace`, take only those.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { chromium } from "@playwright/test";
import { Redis } from "ioredis";
import sharp from "sharp";
import { requireProgram } from "../../../lib/setup/programs/find.mjs";

const PORT = process.env.PORT ?? "3987";
const URL = `http://127.0.0.1:${PORT}`;
const FOLDER = new globalThis.URL("../../../public/screenshots/", import.meta.url).pathname;
/** How long the demonstration runs on, so that Insights and the Overview have a trend to show. */
const TREND_MS = 240_000;
const ANIMATION_BYTES_MAX = 1_000_000;
const FRAME_EVERY_MS = 1000;
const ARGS = ["--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking"];

async function send(method, path, body) {
  const response = await fetch(URL + path, {
    method,
    ...(body ? { body: JSON.stringify(body), headers: { "content-type": "application/json" } } : {}),
  });
  const answer = await response.json();
  if (!response.ok) throw new Error(`${method} ${path}: ${JSON.stringify(answer)}`);
  return answer.data;
}

async function ready() {
  for (let attempt = 0; attempt < 300; attempt += 1) {
    const isReady = await fetch(`${URL}/readyz`).then(
      (response) => response.ok,
      () => false, // not listening yet
    );
    if (isReady) return;
    await wait(200);
  }
  throw new Error("the console did not become ready within a minute");
}

/** Runs in the page. @returns the lowest edge in the window that cuts no line of text */
function findLastGap() {
  const MARGIN_PX = 3;
  const lines = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    if (node.parentElement.closest(".sr-only") || !node.parentElement.checkVisibility()) continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    lines.push(...range.getClientRects());
  }
  const cuts = (edge) => lines.some(({ top, bottom }) => top - MARGIN_PX < edge && edge < bottom + MARGIN_PX);
  let edge = window.innerHeight;
  while (cuts(edge)) edge -= 1;
  return edge;
}

async function photograph(page, name, path, before) {
  await page.goto(URL + path, { waitUntil: "load" });
  await page.getByRole("heading", { level: 1 }).waitFor();
  await wait(1500); // let the stream's first snapshot arrive
  await page
    .getByText(/^Loading.*…$/)
    .first()
    .waitFor({ state: "hidden" });
  if (before) await before(page);
  const clip = { x: 0, y: 0, width: page.viewportSize().width, height: await page.evaluate(findLastGap) };
  const picture = await page.screenshot({ animations: "disabled", clip });
  // The package contains the pictures, and a palette makes them much smaller.
  await sharp(picture)
    .png({ palette: true, dither: 0 })
    .toFile(join(FOLDER, `${name}.png`));
  console.log(`public/screenshots/${name}.png`);
}

/** Waits for the demonstration's hung holder. @returns the ID of a lock of the crashed one, which comes first */
async function findStuckLock() {
  for (let attempt = 0; attempt < 120; attempt += 1) {
    const { causes } = await send("GET", "/api/v1/causes");
    const stuck = causes.find(({ kind }) => kind === "stuck");
    if (stuck !== undefined) return causes[0].items[0].id;
    await wait(500);
  }
  throw new Error("the demonstration showed no stuck lock within a minute");
}

async function openForceExpire(page) {
  await page.getByRole("button", { name: "Force-expire invoices:2041" }).click();
  const dialog = page.getByRole("dialog").or(page.getByRole("alertdialog"));
  await dialog.getByRole("textbox", { name: "Reason" }).fill("holder crashed");
  await wait(1500); // let the preview arrive
}

/** With one node down, Alice acquires the lock and Bob is refused. */
async function showContention(page) {
  for (const [key, headline] of [
    ["5", "4 of 5"],
    ["a", "Alice acquired"],
    ["b", "Bob was refused"],
  ]) {
    await page.keyboard.press(key);
    await page.getByRole("heading", { level: 1, name: headline }).waitFor();
  }
  await wait(500); // let the nodes' keys arrive
}

/** Alice renews with two nodes stopped. After the third, her validity runs out, and Bob is refused. */
async function recordQuorumLoss(page) {
  await page.setViewportSize({ width: 1280, height: 720 });
  await page.goto(`${URL}/stage`);
  await page.getByRole("button", { name: "Reset" }).click();
  await page
    .getByRole("button", { name: /^Node .: free/ })
    .nth(4)
    .waitFor();
  await page.mouse.move(0, 0);
  const frames = [];
  const film = async (count) => {
    for (let frame = 0; frame < count; frame += 1) {
      const [picture] = await Promise.all([page.screenshot({ animations: "disabled" }), wait(FRAME_EVERY_MS)]);
      frames.push(picture);
    }
  };
  const press = async (key, headline, count) => {
    await page.keyboard.press(key);
    await page.getByRole("heading", { level: 1, name: headline }).waitFor();
    await film(count);
  };
  await press("a", "Alice acquired", 2);
  await press("5", "4 of 5", 2);
  // Long enough for the first renewal, after 10s.
  await press("4", "3 of 5", 9);
  await press("3", "Quorum lost", 1);
  const alice = page.getByRole("listitem", { name: "Alice" });
  await alice.getByText("Cannot renew").waitFor();
  for (let frame = 0; frame < 30 && (await alice.getByText("Cannot renew").isVisible()); frame += 1) await film(1);
  await alice.getByText("Lost", { exact: true }).waitFor();
  await film(2);
  await press("b", "Bob was refused", 4);
  const animation = await sharp(frames, { join: { animated: true } })
    .gif({ delay: frames.map(() => FRAME_EVERY_MS), dither: 0, interFrameMaxError: 4 })
    .toBuffer();
  if (animation.length >= ANIMATION_BYTES_MAX)
    throw new Error(`the animation has ${animation.length} bytes: too large`);
  await writeFile(join(FOLDER, "quorum-loss.gif"), animation);
  console.log("public/screenshots/quorum-loss.gif");
}

async function testConnection(page) {
  const port = String(Number(PORT) + 1);
  const settings = ["--bind", "127.0.0.1", "--save", "", "--maxmemory", "64mb", "--maxmemory-policy", "volatile-lru"];
  const server = spawn(requireProgram("redis"), ["--port", port, ...settings], {
    cwd: dataFolder,
    stdio: "ignore",
  });
  try {
    await page.getByRole("button", { name: "Cluster: Embedded" }).click();
    await page.getByRole("menuitem", { name: "Connect your Redis" }).click();
    await page.getByLabel("Addresses").fill(`redis://127.0.0.1:${port}`);
    await page.getByRole("button", { name: "Test", exact: true }).click();
    await page.getByText("Tracking works").waitFor();
  } finally {
    server.kill();
  }
}

/** A client that is refused deletes the holder's keys, and acquires the lock before the holder is done. */
async function traceDeletion(page) {
  const { nodes } = await send("GET", "/api/v1/cluster");
  const connect = (connectionName) => nodes.map(({ address }) => new Redis(`redis://${address}`, { connectionName }));
  const [billing, cron] = [connect("billing-1"), connect("cron-2")];
  const [lock, token] = ["lock:charge", crypto.randomUUID()];
  const release = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end return 0";
  const steps = [
    [billing, "SET", lock, token, "NX", "PX", 60_000],
    [cron, "SET", lock, crypto.randomUUID(), "NX", "PX", 60_000],
    [cron, "DEL", lock],
    [cron, "SET", lock, crypto.randomUUID(), "NX", "PX", 60_000],
    [billing, "EVAL", release, 1, lock, token],
  ];
  try {
    await page.getByRole("button", { name: "Trace…" }).click();
    await page.getByLabel("Duration").selectOption("5000");
    await page.getByRole("button", { name: "Start trace" }).click();
    for (const [client, ...command] of steps) {
      await wait(700); // let MONITOR start, and keep the steps apart
      await Promise.all(client.map((node) => node.call(...command)));
    }
    await page
      .getByRole("tabpanel")
      .getByText(/^cron-2.* deleted the keys of billing-1/)
      .waitFor();
  } finally {
    for (const node of [...billing, ...cron]) node.disconnect();
  }
}

async function runQuorumScenario(page) {
  await page.getByRole("radio", { name: /Quorum loss/ }).check();
  await page.getByRole("button", { name: "Run", exact: true }).click();
  await page.getByRole("region", { name: "Result" }).getByText("As expected").waitFor();
  await page.evaluate(() => window.scrollTo(0, 0));
}

async function takeScreenshots(tab) {
  await send("POST", "/api/v1/demonstration", { running: true });
  const stuck = await findStuckLock();
  await photograph(tab, "locks-light", "/locks");
  await photograph(tab, "dialog-light", "/locks", openForceExpire);
  await photograph(tab, "lock-light", `/locks/${stuck}`);
  await photograph(tab, "clients-light", "/clients");
  await photograph(tab, "holds-light", "/locks/newsletter%3Aweekly", async (page) => {
    await page.getByRole("slider").click();
    await page.getByRole("region", { name: "Holds", exact: true }).evaluate((holds) => holds.scrollIntoView(false));
    // Early in a hold, so that it has not expired in the picture.
    await page
      .getByRole("region", { name: "Validity", exact: true })
      .filter({ hasText: /[23]\.\ds/ })
      .waitFor();
  });
  await wait(TREND_MS);
  await tab.setViewportSize({ width: 1280, height: 720 });
  await photograph(tab, "advice-light", "/", async (page) => {
    // For its first five minutes, the hung holder is only a warning.
    await page
      .locator("[data-cause]", { hasText: /^Stuck/ })
      .first()
      .waitFor();
    await page.getByRole("button", { name: /^Force-expire 12 locks/ }).waitFor();
    await wait(1500); // let the families follow
  });
  await tab.emulateMedia({ colorScheme: "dark" });
  await photograph(tab, "lock-dark", "/locks/reports%3Adaily-sales");
  await tab.emulateMedia({ colorScheme: "light" });
  await tab.setViewportSize({ width: 1280, height: 860 });
  await photograph(tab, "insights-light", "/insights", (page) => page.getByRole("table").waitFor());
  for (const node of ["a", "b"]) await send("POST", `/api/v1/cluster/nodes/${node}/faults`, { fault: "stop" });
  await tab.setViewportSize({ width: 1280, height: 720 });
  await photograph(tab, "nodes-light", "/nodes", async (page) => {
    await page.getByText("3 of 5 nodes voting").waitFor();
    await page.getByText("Restart: not yet").first().waitFor();
    await wait(1500); // let the rows arrive
  });
  await tab.setViewportSize({ width: 1280, height: 860 });
  for (const node of ["a", "b"]) await send("DELETE", `/api/v1/cluster/nodes/${node}/faults`);
  await wait(10_000); // let History record the nodes' return
  await photograph(tab, "history-light", "/history");
  await send("POST", "/api/v1/demonstration", { running: false });
  await photograph(tab, "lab-light", "/lab?predict=0", runQuorumScenario);
  await photograph(tab, "present-light", "/stage", showContention);
  await send("DELETE", "/api/v1/cluster/nodes/e/faults");
}

/** A primary and two replicas behind a Sentinel. One replica is suspended, and falls behind. */
async function photographServers(tab) {
  const [primary, first, second, sentinel] = [1, 2, 3, 4].map((offset) => String(Number(PORT) + offset));
  const servers = [];
  const start = async (port, ...settings) => {
    const folder = await mkdtemp(join(dataFolder, "server-"));
    await writeFile(join(folder, "redis.conf"), "");
    const args = ["redis.conf", "--port", port, "--bind", "127.0.0.1", ...settings];
    servers.push(spawn(requireProgram("redis"), args, { cwd: folder, stdio: "ignore" }));
    await wait(1000); // let it listen, and a replica link before the Sentinel first asks
  };
  try {
    await start(primary, "--repl-diskless-sync-delay", "0");
    for (const port of [first, second]) await start(port, "--replicaof", "127.0.0.1", primary);
    await start(sentinel, "--sentinel", "monitor", "sessions", "127.0.0.1", primary, "1");
    await withConsole({ REDLOCK_NODES: `sentinel://127.0.0.1:${sentinel}/sessions` }, async () => {
      await tab.setViewportSize({ width: 1280, height: 520 });
      await photograph(tab, "servers", "/nodes", async (page) => {
        await page.getByText("2 replicas in sync").waitFor();
        servers[2].kill("SIGSTOP");
        await page.getByText(/^1\ds behind$/).waitFor();
      });
    });
  } finally {
    for (const server of servers) server.kill("SIGKILL");
  }
}

async function withConsole(settings, use) {
  const folder = await mkdtemp(join(dataFolder, "console-"));
  const child = spawn(process.execPath, ["lib/setup/main.mjs", "start"], {
    env: { ...process.env, PORT, REDLOCK_DATA_DIR: folder, ...settings },
    stdio: ["ignore", "ignore", "inherit"],
  });
  const ended = once(child, "exit");
  try {
    await ready();
    await use();
  } finally {
    child.kill("SIGTERM");
    await ended;
  }
}

/** The parts that share a console with embedded nodes. The part `servers` has its own. */
const PARTS = {
  pages: takeScreenshots,
  connect: (tab) => photograph(tab, "connect-light", "/locks", testConnection),
  trace: (tab) => photograph(tab, "trace-light", "/locks/lock%3Acharge", traceDeletion),
  animation: recordQuorumLoss,
};
const isWanted = (part) => process.argv.length === 2 || process.argv.includes(part);
const dataFolder = await mkdtemp(join(tmpdir(), "redlock-console-screenshots-"));
const browser = await chromium.launch({ executablePath: requireProgram("chromium"), args: ARGS });

/** Each tab has its own storage, and so none of the locks that another has acquired. */
async function openTab() {
  const tab = await browser.newPage({
    colorScheme: "light",
    viewport: { width: 1280, height: 860 },
    reducedMotion: "reduce",
  });
  tab.setDefaultTimeout(120_000);
  return tab;
}

try {
  await mkdir(FOLDER, { recursive: true });
  await withConsole({}, async () => {
    const tab = await openTab();
    for (const [part, take] of Object.entries(PARTS)) if (isWanted(part)) await take(tab);
  });
  if (isWanted("servers")) await photographServers(await openTab());
} finally {
  await browser.close();
  await rm(dataFolder, { recursive: true, force: true });
}
