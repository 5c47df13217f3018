import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readlinkSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { afterEach, expect, test } from "vitest";
import { reservePort } from "@/lib/embedded/port-notes";
import { givePortBack, randomPort, takePort } from "@/lib/embedded/ports";

const others: ChildProcess[] = [];

afterEach(() => {
  for (const other of others.splice(0)) other.kill("SIGKILL");
});

/** Another process that keeps a port without listening on it, as a console does for a node that is stopped. */
async function keeperOf(port: number): Promise<ChildProcess> {
  const program = `
    const { mkdirSync, symlinkSync } = require("node:fs");
    const folder = require("node:path").join(require("node:os").tmpdir(), "redlock-console-ports-" + process.getuid());
    mkdirSync(folder, { recursive: true });
    import("${pathToFileURL("lib/embedded/process-start.mjs")}").then(({ startOf }) => {
      symlinkSync(process.pid + " " + startOf(process.pid), folder + "/${port}");
      console.log("kept");
    });
    setInterval(() => {}, 1000);`;
  const other = spawn(process.execPath, ["-e", program], { stdio: ["ignore", "pipe", "inherit"] });
  others.push(other);
  if (other.stdout !== null) await once(other.stdout, "data");
  return other;
}

test("a port that another console keeps for a stopped node is left to it, until that console is gone", async () => {
  const port = await takePort(randomPort());
  givePortBack(port);
  const other = await keeperOf(port);
  const next = await takePort(port);
  expect(next).toBeGreaterThan(port);
  const gone = once(other, "exit");
  other.kill("SIGKILL");
  await gone;
  expect(await takePort(port)).toBe(port);
  givePortBack(port);
  givePortBack(next);
});

test("a port that an earlier process with our process id kept is free: a container gives the same id at each start", async () => {
  const port = await takePort(randomPort());
  const note = join(tmpdir(), `redlock-console-ports-${userInfo().uid}`, String(port));
  const ours = readlinkSync(note);
  rmSync(note);
  symlinkSync(`${process.pid} 1`, note);
  expect(reservePort(port)).toBe(true);
  expect(readlinkSync(note)).toBe(ours);
  givePortBack(port);
});

test("a port is kept until it is given back", async () => {
  const port = await takePort(randomPort());
  expect(reservePort(port)).toBe(false);
  expect(await takePort(port)).not.toBe(port);
  givePortBack(port);
  expect(reservePort(port)).toBe(true);
  givePortBack(port);
});
