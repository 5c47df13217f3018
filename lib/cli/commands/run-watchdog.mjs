// Tracks and stops the processes of one `run`. It runs in a separate process and session, so it still acts when `run` is killed or suspended.
// That process receives this file as text: import only Node.js built-ins here.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";

/**
 * @typedef {{ id: string, runPid: number, graceMs: number }} Job
 * @typedef {{ kind: "deadline", terminateAt: number, killAt: number } | { kind: "started", pid: number } | { kind: "exited" }
 *   | { kind: "signal", signal: NodeJS.Signals } | { kind: "abort" }} Instruction
 * @typedef {{ kind: "ready" } | { kind: "expiring" } | { kind: "done" }
 *   | { kind: "leftovers" | "killed" | "survivors", pids: number[] }} Report
 * @typedef {{ pid: number, parent: number, start: string, isForeground: boolean, isMarked: (id: string) => boolean }} ProcessInfo
 */

const HAS_PROC = existsSync("/proc/self/stat");
const SCAN_INTERVAL_MS = 500;
const STOPPING_SCAN_INTERVAL_MS = 25;
/** Lets a filter such as `exec > >(tee log)` write its last output after the program exits. */
const DRAIN_MS = 250;
const KILL_TIMEOUT_MS = 5000;
const TOOL_TIMEOUT_MS = 2000;
const FREEZE_PASSES_MAX = 5;

/** @type {readonly NodeJS.Signals[]} */
export const STOP_SIGNALS = ["SIGTERM", "SIGINT", "SIGHUP", "SIGQUIT"];

/**
 * Signals whose meaning the program defines. Without a listener, they would end Node.js or open its debugger.
 *
 * @type {readonly NodeJS.Signals[]}
 */
export const PROGRAM_SIGNALS = ["SIGUSR1", "SIGUSR2", "SIGALRM"];

/** @returns {number} milliseconds on a clock that all processes of the host share, unlike `performance.now()` */
export function monotonicMs() {
  return Number(process.hrtime.bigint() / 1000n) / 1000;
}

/** @returns {boolean} whether signals typed at a terminal reach this process and its group */
export function isInForeground() {
  return listProcesses().some(({ pid, isForeground }) => pid === process.pid && isForeground);
}

/** @param {string} pid @param {string} file @returns {string} empty if the process is gone or access is denied */
function readProc(pid, file) {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "latin1");
  } catch {
    return "";
  }
}

/** @returns {ProcessInfo[]} without zombies, which may never be reaped in a container */
function listProcesses() {
  if (!HAS_PROC) return listWithPs();
  return readdirSync("/proc").flatMap((pid) => {
    const stat = /^\d+$/.test(pid) ? readProc(pid, "stat") : "";
    // The name in parentheses can contain anything. See proc_pid_stat(5) for the fields after it.
    const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const [state, parent, group, , , foregroundGroup] = fields;
    const [threads, , start = ""] = fields.slice(17);
    if (stat === "" || (state === "Z" && Number(threads) <= 1)) return [];
    const isMarked = (/** @type {string} */ id) =>
      readProc(pid, "limits").includes(id) || readProc(pid, "environ").includes(id);
    return [{ pid: Number(pid), parent: Number(parent), start, isForeground: group === foregroundGroup, isMarked }];
  });
}

/** @returns {ProcessInfo[]} */
function listWithPs() {
  const table = execFileSync("ps", ["axeww", "-o", "pid,ppid,stat,lstart,command"], {
    encoding: "latin1",
    // biome-ignore lint/style/noProcessEnv: ps inherits the environment; no setting is read here.
    env: { ...process.env, LC_ALL: "C", TZ: "UTC0" },
    maxBuffer: 256 * 1024 * 1024,
    timeout: TOOL_TIMEOUT_MS,
  });
  return [...table.matchAll(/^ *(\d+) +(\d+) +([^Z ]\S*) +(.{24})(.*)$/gm)].map(
    ([, pid, parent, state = "", start = "", command = ""]) => ({
      pid: Number(pid),
      parent: Number(parent),
      start,
      isForeground: state.includes("+"),
      isMarked: (id) => command.includes(id),
    }),
  );
}

/** @param {Iterable<number>} pids @param {NodeJS.Signals} signal */
export function signalAll(pids, signal) {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch {
      // It has exited, or belongs to another user. The next scan shows which.
    }
  }
}

/** A process group cannot identify these processes: they may leave it, and they share that of `run` to keep the terminal. */
class ProcessTree {
  /** @type {Map<number, string>} Start times by PID, since PIDs are reused. */
  #members = new Map();
  #job;

  /** @param {Job} job */
  constructor(job) {
    this.#job = job;
  }

  /** @param {number} [rootPid] the program, just started @returns {number[]} the live members, parents first */
  scan(rootPid) {
    const { id, runPid } = this.#job;
    const all = listProcesses().filter(({ pid }) => pid !== runPid && pid !== process.pid);
    const found = all.filter(
      ({ pid, start, isMarked }) => pid === rootPid || this.#members.get(pid) === start || isMarked(id),
    );
    const pids = new Set(found.map(({ pid }) => pid));
    const tree = new Set(found.filter(({ parent }) => !pids.has(parent)));
    for (const member of tree) for (const each of all) if (each.parent === member.pid) tree.add(each);
    this.#members = new Map([...tree].map(({ pid, start }) => [pid, start]));
    return [...this.#members.keys()];
  }

  /** Suspends all members first, so that none forks or starts its next step when another dies. */
  kill() {
    const frozen = new Set(this.#members.keys());
    signalAll(frozen, "SIGSTOP");
    for (let pass = 0; pass < FREEZE_PASSES_MAX; pass += 1) {
      const added = this.scan().filter((pid) => !frozen.has(pid));
      if (added.length === 0) break;
      signalAll(added, "SIGSTOP");
      for (const pid of added) frozen.add(pid);
    }
    signalAll(frozen, "SIGKILL");
  }
}

/**
 * Enforces the deadlines until no process is left.
 *
 * @param {Job} job
 * @param {(report: Report) => void} report
 * @returns {(instruction: Instruction) => void}
 */
export function supervise(job, report) {
  const tree = new ProcessTree(job);
  const NEVER = Number.POSITIVE_INFINITY;
  let deadline = { terminateAt: NEVER, killAt: NEVER };
  let [drainedAt, graceEndsAt, killedAt] = [NEVER, NEVER, NEVER];
  let [hasExited, isAborted, isTerminating] = [false, false, false];
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  /** @type {Set<Report["kind"]>} */
  const reported = new Set();

  /** @param {Report} message */
  function reportOnce(message) {
    if (reported.has(message.kind)) return;
    reported.add(message.kind);
    report(message);
  }

  /** @param {number[]} pids @param {NodeJS.Signals} signal */
  function stop(pids, signal) {
    signalAll(pids, signal);
    isTerminating ||= signal === "SIGTERM";
    graceEndsAt = Math.min(graceEndsAt, monotonicMs() + job.graceMs);
  }

  function check() {
    clearTimeout(timer);
    const pids = tree.scan();
    // A scan is not atomic: it misses a process that forks and exits meanwhile.
    if ((hasExited || isAborted) && pids.length === 0 && tree.scan().length === 0 && tree.scan().length === 0)
      return reportOnce({ kind: "done" });
    const now = monotonicMs();
    if (pids.length > 0) enforce(pids, now);
    const isStuck = now >= killedAt + KILL_TIMEOUT_MS;
    if (isStuck && pids.length > 0) reportOnce({ kind: "survivors", pids });
    // As long as the lock is held, it still protects a process that cannot be killed.
    if (isStuck && isAborted) return reportOnce({ kind: "done" });
    const intervalMs = (hasExited || isAborted) && !isStuck ? STOPPING_SCAN_INTERVAL_MS : SCAN_INTERVAL_MS;
    const due = [deadline.terminateAt, deadline.killAt, graceEndsAt].filter((at) => at > now);
    timer = setTimeout(check, Math.max(1, Math.min(now + intervalMs, ...due) - monotonicMs()));
  }

  /** @param {number[]} pids @param {number} now */
  function enforce(pids, now) {
    const isExpiring = now >= deadline.terminateAt;
    if (isExpiring) reportOnce({ kind: "expiring" });
    if (isAborted || now >= Math.min(deadline.killAt, graceEndsAt, killedAt)) {
      tree.kill();
      killedAt = Math.min(killedAt, now);
      reportOnce({ kind: "killed", pids });
    } else if (!isTerminating && (isExpiring || now >= drainedAt)) {
      stop(pids, "SIGTERM");
      if (!isExpiring) reportOnce({ kind: "leftovers", pids });
    }
  }

  return (instruction) => {
    if (reported.has("done")) return;
    switch (instruction.kind) {
      case "deadline":
        deadline = instruction;
        break;
      case "started":
        tree.scan(instruction.pid);
        break;
      case "exited":
        hasExited = true;
        drainedAt = monotonicMs() + DRAIN_MS;
        break;
      case "signal":
        stop(tree.scan(), instruction.signal);
        break;
      case "abort":
        isAborted = true;
    }
    check();
  };
}

/** Entry point of the watchdog process. @param {Job} job */
export function serve(job) {
  process.title = "redlock-watchdog";
  // A service manager signals every process of the unit. This one must be the last to exit.
  for (const signal of [...STOP_SIGNALS, ...PROGRAM_SIGNALS]) process.on(signal, () => {});
  // Linux does not enforce RLIMIT_LOCKS, but children inherit it. As a marker it survives `env -i` and a rewritten process title.
  // Where prlimit is missing, the environment and the ancestry remain. A nested `run` replaces this marker.
  spawnSync("prlimit", [`--pid=${job.runPid}`, `--locks=${job.id}:`], { stdio: "ignore", timeout: TOOL_TIMEOUT_MS });
  // Fail before the program starts if processes cannot be listed.
  listProcesses();
  // The callback discards the error of a closed channel, which "disconnect" handles.
  const report = (/** @type {Report} */ message) => void process.send?.(message, () => {});
  const instruct = supervise(job, report);
  process.on("message", instruct);
  process.on("disconnect", () => instruct({ kind: "abort" }));
  report({ kind: "ready" });
}
