// Makes the pictures of README.md: starts a console of its own with demonstration clients, and photographs its pages.
// Run it with `npm run screenshots`; the pictures land in public/screenshots.
import { spawn } from "node:child_process";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as wait } from "node:timers/promises";
import { chromium } from "@playwright/test";

const PORT = process.env.PORT ?? "3987";
const URL = `http://127.0.0.1:${PORT}`;
const FOLDER = new globalThis.URL("../../../public/screenshots/", import.meta.url).pathname;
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

async function photograph(browser, name, path, before) {
  const context = await browser.newContext({
    colorScheme: "light",
    viewport: { width: 1280, height: 860 },
    reducedMotion: "reduce",
  });
  const page = await context.newPage();
  await page.goto(URL + path, { waitUntil: "load" });
  await page.getByRole("heading", { level: 1 }).waitFor();
  await wait(1500); // let the stream's first snapshot arrive
  await page.getByText("Loading…").first().waitFor({ state: "hidden" });
  if (before) await before(page);
  await page.screenshot({ path: join(FOLDER, `${name}.png`), animations: "disabled" });
  await context.close();
  console.log(`public/screenshots/${name}.png`);
}

/** Waits for the demonstration's hung holder, the last of its issues to appear. @returns the ID of its lock */
async function findStuckLock() {
  for (let attempt = 0; attempt < 120; attempt += 1) {
    const { causes } = await send("GET", "/api/v1/causes");
    const stuck = causes.find(({ kind }) => kind === "stuck");
    if (stuck !== undefined) return stuck.items[0].id;
    await wait(500);
  }
  throw new Error("the demonstration showed no stuck lock within a minute");
}

/** Plays a run of the Quorum Lab to its end. @returns its id */
async function playLab() {
  const { id } = await send("POST", "/api/v1/lab/runs", { scenario: "crash-restart", seed: 1, n: 5 });
  for (let attempt = 0; attempt < 300; attempt += 1) {
    const { state } = await send("GET", `/api/v1/lab/runs/${id}`);
    if (!["starting", "playing"].includes(state)) return id;
    await wait(300);
  }
  throw new Error("the run of the lab did not end");
}

/** Steps to the moment in which two clients hold, and one further, by when the nodes have been looked at. */
async function showTwoHolders(page) {
  const step = page.getByRole("button", { name: "Step forward" });
  const narration = page.getByRole("status").first();
  await page.getByRole("button", { name: "To the beginning" }).click();
  for (let steps = 0; steps < 40; steps += 1) {
    const isTold = (await narration.textContent())?.includes("two holders") ?? false;
    await step.click();
    if (isTold) break;
  }
  await narration.evaluate((element) => element.closest("section")?.scrollIntoView({ block: "start" }));
}

const dataFolder = await mkdtemp(join(tmpdir(), "redlock-console-screenshots-"));
const child = spawn(process.execPath, ["lib/setup/main.mjs", "start"], {
  env: { ...process.env, PORT, REDLOCK_DATA_DIR: dataFolder },
  stdio: ["ignore", "ignore", "inherit"],
});
try {
  await ready();
  await mkdir(FOLDER, { recursive: true });
  await send("POST", "/api/v1/demonstration", { running: true });
  const stuck = await findStuckLock();
  const browser = await chromium.launch({
    executablePath: process.env.CHROMIUM_PATH ?? "/usr/bin/chromium",
    args: ARGS,
  });
  await photograph(browser, "desk-light", "/", (page) => page.getByRole("region", { name: "Advice" }).waitFor());
  await photograph(browser, "lock-light", `/locks/${stuck}`);
  await photograph(browser, "clients-light", "/clients");
  await send("POST", "/api/v1/demonstration", { running: false });
  await photograph(browser, "lab-light", `/lab?run=${await playLab()}`, showTwoHolders);
  await browser.close();
} finally {
  child.kill("SIGTERM");
  await new Promise((resolve) => child.once("exit", resolve));
  await rm(dataFolder, { recursive: true, force: true });
}
