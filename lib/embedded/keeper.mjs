// A small process that ends the embedded redis-servers and lab clients when the console has ended, even by SIGKILL.
//
// Plain JavaScript, so that Node can run it without a bundle. It has a session of its own, so Ctrl-C in the terminal does not reach it. It reads process
// ids from its standard input:
//   +1234  a process was started      -1234  it has ended
// Its input ends with the console. Then it kills the remaining processes, removes the folder of the run, and exits.
//
// It only kills a process with the recorded start time, since process ids are used again.

import { spawnSync } from "node:child_process";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as pause } from "node:timers/promises";
import { startOf } from "./process-start.mjs";

const OWNER_FILE = "owner.json";
/** Commands of the processes that it may end. */
const OURS = /\b((redis|valkey)-server|lab-client\.mjs)\b/;
const PROCESSES_FILE = "processes.txt";
/** A folder without an owner file may belong to a console that is just starting. */
const UNOWNED_AFTER_MS = 60_000;
const GONE_WITHIN_MS = 2000;

function commandOf(pid) {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ");
  } catch {
    return spawnSync("ps", ["-o", "command=", "-p", String(pid)], { encoding: "utf8" }).stdout ?? "";
  }
}

function isOurs({ pid, start }) {
  return startOf(pid) === start && OURS.test(commandOf(pid));
}

/** Kills these processes, also paused ones, and removes the folder. */
async function clear(folder, processes) {
  for (const { pid } of processes.filter(isOurs)) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // It has just ended.
    }
  }
  const deadline = Date.now() + GONE_WITHIN_MS;
  while (processes.some(isOurs) && Date.now() < deadline) await pause(20);
  rmSync(folder, { recursive: true, force: true });
}

function processesIn(folder) {
  try {
    return readFileSync(join(folder, PROCESSES_FILE), "utf8")
      .split("\n")
      .filter((line) => line !== "")
      .map((line) => {
        const [pid, ...start] = line.split(" ");
        return { pid: Number(pid), start: start.join(" ") };
      });
  } catch {
    return []; // None was started.
  }
}

/** Clears the folders of consoles that have ended without their keeper. Those of running consoles are not changed. */
async function sweep(root, own) {
  for (const name of readdirSync(root)) {
    const folder = join(root, name);
    if (!name.startsWith("run-") || folder === own) continue;
    try {
      if (!existsSync(join(folder, OWNER_FILE))) {
        if (Date.now() - statSync(folder).mtimeMs > UNOWNED_AFTER_MS) await clear(folder, []);
        continue;
      }
      const owner = JSON.parse(readFileSync(join(folder, OWNER_FILE), "utf8"));
      if (startOf(owner.pid) !== owner.start) await clear(folder, processesIn(folder));
    } catch {
      // Another keeper clears it at the same time, or it cannot be read. The next start tries again.
    }
  }
}

const [root, own, ownerPid] = process.argv.slice(2);
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) {
  // Ignored, since a signal to all processes at once must not leave servers behind.
  process.on(signal, () => {});
}
// The console may end before it reads this.
process.stdout.on("error", () => {});

mkdirSync(own, { recursive: true });
writeFileSync(join(own, OWNER_FILE), JSON.stringify({ pid: Number(ownerPid), start: startOf(Number(ownerPid)) }));
await sweep(root, own);
process.stdout.write("ready\n");

const processes = new Map();
for await (const line of createInterface({ input: process.stdin })) {
  const pid = Number(line.slice(1));
  const start = startOf(pid);
  if (line.startsWith("-")) processes.delete(pid);
  else if (line.startsWith("+") && Number.isInteger(pid) && start !== null) {
    processes.set(pid, { pid, start });
    appendFileSync(join(own, PROCESSES_FILE), `${pid} ${start}\n`);
  }
}
await clear(own, [...processes.values()]);
