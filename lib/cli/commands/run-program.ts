// biome-ignore-all lint/style/noProcessEnv: child processes inherit the environment; no setting is read here.

import { type ChildProcess, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { constants } from "node:os";
import { type Lock, ReleaseRequestedError } from "@/lib/engine/core";
import { EXIT, type Output } from "../command";
import { plain } from "../output/text";
import {
  type Instruction,
  isInForeground,
  type Job,
  monotonicMs,
  PROGRAM_SIGNALS,
  type Report,
  STOP_SIGNALS,
  signalAll,
  supervise,
} from "./run-watchdog.mjs";
import watchdogSource from "./run-watchdog.mjs?raw";

/** Lists the IDs of the runs that a process belongs to. The prefix `REDLOCK_` is reserved for settings. */
const MARKER_VARIABLE = "RUN_UNDER_REDLOCK";
const START_TIMEOUT_MS = 30_000;
const TERMINATE_MARGIN_MS_MAX = 5000;
const KILL_MARGIN_MS_MAX = 1000;
const LOSS_POLL_MS = 10;
/** As in shells. */
const EXIT_CANNOT_START = 127;

/** Runs one program and all its descendants within the validity of a lock. */
export class ProgramRunner {
  /** Whether the watchdog has started. */
  readonly ready: Promise<boolean>;
  /** Whether the program was started. */
  hasStarted = false;
  readonly #job: Job;
  readonly #output: Output;
  readonly #watchdog: ChildProcess;
  #instruct = (instruction: Instruction): void => {
    // The callback discards the error of a closed channel, which "disconnect" handles.
    this.#watchdog.send(instruction, () => {});
  };

  constructor(graceMs: number, output: Output) {
    this.#output = output;
    // A number, since it also serves as the value of a resource limit.
    this.#job = { id: `${randomInt(1e8, 1e9)}${randomInt(1e8, 1e9)}`, runPid: process.pid, graceMs };
    this.#watchdog = spawn(process.execPath, ["--input-type=module"], {
      detached: true,
      stdio: ["pipe", "ignore", "inherit", "ipc"],
      env: { ...process.env, NODE_OPTIONS: "" },
    });
    this.ready = new Promise((resolve) => {
      const fail = (): void => resolve(false);
      setTimeout(fail, START_TIMEOUT_MS).unref();
      this.#watchdog
        .on("error", fail)
        .once("exit", fail)
        .once("message", () => resolve(true));
      this.#watchdog.stdin?.on("error", fail).end(`${watchdogSource}\nserve(${JSON.stringify(this.#job)});`);
    });
  }

  /** Call after the lock is acquired and after each extension. */
  updateDeadline(lock: Lock): void {
    // The clock is read first, so that a pause between the two reads can only make the deadline earlier.
    const now = monotonicMs();
    const validityMs = lock.remaining();
    this.#instruct({
      kind: "deadline",
      terminateAt: now + validityMs - Math.min(TERMINATE_MARGIN_MS_MAX, validityMs / 3),
      killAt: now + validityMs - Math.min(KILL_MARGIN_MS_MAX, validityMs / 6),
    });
  }

  /** @returns the exit code for `run`, once no process is left */
  run(lock: Lock, program: string, args: readonly string[]): Promise<number> {
    const { note } = this.#output;
    if (lock.remaining() === 0 || !this.#watchdog.connected) {
      note(`${this.#watchdog.connected ? "The lock was lost" : "The watchdog exited"}. The program was not started.`);
      return Promise.resolve(EXIT.notStarted);
    }
    return new Promise((resolve) => {
      let exitCode: number = EXIT.lost;
      let isLost = false;
      const onSignal = (signal: NodeJS.Signals): void => {
        // The terminal has delivered it already, and an interactive program may handle it and continue.
        if ((signal === "SIGINT" || signal === "SIGQUIT") && isInForeground()) return;
        this.#instruct({ kind: "signal", signal });
      };
      const abort = (cause: string): void => {
        isLost = true;
        this.#instruct({ kind: "abort" });
        note(`${cause}: killing the program.`);
      };
      let lossTimer: NodeJS.Timeout | undefined;
      const onLost = (): void => {
        clearInterval(lossTimer);
        abort("The lock is lost");
      };
      const onAbort = (): void => {
        const { reason } = lock.signal;
        if (reason instanceof ReleaseRequestedError) {
          // The signal aborts only once, so a loss during cleanup must be polled for.
          lossTimer = setInterval(() => lock.remaining() === 0 && onLost(), LOSS_POLL_MS);
          this.#instruct({ kind: "signal", signal: "SIGTERM" });
          note(plain(`Release requested (${reason.reason || "no reason given"}): sending SIGTERM to the program.`));
        } else onLost();
      };
      const onReport = (report: Report): void => {
        if (report.kind === "expiring") isLost = true;
        const message = describeReport(report);
        if (message !== null) note(message);
        if (report.kind !== "done") return;
        lock.signal.removeEventListener("abort", onAbort);
        clearInterval(lossTimer);
        this.#watchdog.off("disconnect", takeOver);
        resolve(isLost ? EXIT.lost : exitCode);
      };
      const takeOver = (): void => {
        this.#instruct = supervise(this.#job, onReport);
        trackChild();
        abort("The watchdog exited");
      };
      /** The program's PID while it runs. */
      const listRunning = (): number[] =>
        child?.pid !== undefined && child.exitCode === null && child.signalCode === null ? [child.pid] : [];
      const trackChild = (): void => {
        for (const pid of listRunning()) this.#instruct({ kind: "started", pid });
      };
      const onExit = (code: number): void => {
        exitCode = code;
        this.#instruct({ kind: "exited" });
      };
      const onError = (error: Error): void => {
        note(plain(`${program} cannot be started: ${error.message}`));
        onExit(EXIT_CANNOT_START);
      };

      // These handlers stay, so that a repeated signal does not interrupt the release.
      for (const signal of STOP_SIGNALS) process.on(signal, onSignal);
      // Not to its descendants, which do not expect these signals and would die of them.
      for (const signal of PROGRAM_SIGNALS) process.on(signal, () => signalAll(listRunning(), signal));
      this.#watchdog.on("message", onReport);
      const marker = [process.env[MARKER_VARIABLE], this.#job.id].filter(Boolean).join(":");
      let child: ChildProcess | undefined;
      try {
        child = spawn(program, args, { stdio: "inherit", env: { ...process.env, [MARKER_VARIABLE]: marker } });
      } catch (error) {
        // Some failures, such as ENOTDIR, are thrown instead of emitted.
        onError(error as Error);
      }
      this.hasStarted = child?.pid !== undefined;
      trackChild();
      child?.once("error", onError);
      child?.once("exit", (code, signal) => onExit(code ?? 128 + (signal === null ? 0 : constants.signals[signal])));
      this.#watchdog.once("disconnect", takeOver);
      lock.signal.addEventListener("abort", onAbort);
      if (lock.signal.aborted && !isLost) onAbort();
    });
  }

  /** The watchdog kills whatever is left, and exits. */
  close(): void {
    if (this.#watchdog.connected) this.#watchdog.disconnect();
  }
}

function describeReport(report: Report): string | null {
  switch (report.kind) {
    case "expiring":
      return "The lock was not extended in time: stopping the program.";
    case "leftovers":
      return `The program left processes running. Sent SIGTERM to PID ${report.pids.join(", ")}.`;
    case "killed":
      return `Sent SIGKILL to PID ${report.pids.join(", ")}.`;
    case "survivors":
      return `Still running after SIGKILL: PID ${report.pids.join(", ")}. Stop these processes manually.`;
    default:
      return null;
  }
}
