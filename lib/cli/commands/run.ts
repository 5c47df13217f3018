import { setTimeout as sleep } from "node:timers/promises";
import { acquireForRun, releaseOwnLock } from "@/lib/api/actions";
import type { Lock, RedlockEngine } from "@/lib/engine/core";
import { type Command, EXIT, UsageError, type Values } from "../command";
import { warnOfHolders } from "../explanations/acquire-warning";
import { durationOf, plain } from "../output/text";
import { formatName, resourceOf } from "../resource";
import { requireDirect } from "../session";
import { ProgramRunner } from "./run-program";

const TTL_MS = 30_000;
const GRACE_MS = 10_000;
/** Without a notice from the console, only an extension detects a deleted key, so the interval does not grow with the TTL. */
const EXTEND_INTERVAL_MS_MAX = 500;

export const run: Command = {
  takes: "--lock NAME -- COMMAND…",
  needsDirect: "nodes",
  defersPast: true,
  summary: "Run a program while holding a lock, and stop all its processes when the lock is lost.",
  options: {
    lock: { type: "string", takes: "NAME", help: "name of the lock" },
    ttl: { type: "string", takes: "TIME", help: "TTL; extended while the program runs (default: 30s)" },
    wait: { type: "string", takes: "TIME", help: "how long to wait for a holder (default: 0)" },
    grace: { type: "string", takes: "TIME", help: "time between a stop signal and SIGKILL (default: 10s)" },
    intent: { type: "string", takes: "leader", help: "a long hold with waiters is expected, not stuck" },
    label: { type: "string", takes: "TEXT", help: "shown with the holder (default: the program's name)" },
    "outage-exit-code": { type: "string", takes: "CODE", help: "exit code when Redis is unavailable (default: 69)" },
  },
  async run({ values, rest, output, signal }, session) {
    const [program, ...args] = rest;
    if (typeof values.lock !== "string" || !program) {
      throw new UsageError("A lock and a program are required: run --lock nightly-report -- ./report.sh");
    }
    const context = requireDirect(session);
    const resource = resourceOf(values.lock);
    await session.check("POST /locks", [resource]);
    const ttlMs = durationOf("ttl", values.ttl, TTL_MS);
    const waitMs = durationOf("wait", values.wait, 0);
    const outageExitCode = parseOutageExitCode(values["outage-exit-code"]);
    const { intent } = values;
    if (intent !== undefined && intent !== "leader") throw new UsageError('--intent must be "leader".');
    const label = String(values.label ?? program);
    await warnOfHolders(session, [resource], waitMs, output);
    const runner = new ProgramRunner(durationOf("grace", values.grace, GRACE_MS), output);
    const refuse = (reason: string, code: number = EXIT.notStarted): number => {
      output.note(`${plain(reason)} The program was not started.`);
      return code;
    };
    try {
      if (!(await runner.ready)) return refuse("The watchdog process failed to start.", EXIT.refused);
      const onAcquired = (lock: Lock): void => void keepExtending(context.cluster.engine, lock, ttlMs, runner);
      const outcome = await acquireForRun(context, {
        resource,
        ttlMs,
        waitMs,
        program,
        label,
        intent,
        signal,
        onAcquired,
      });
      if (outcome.kind !== "acquired") {
        const code = outcome.kind === "outage" ? outageExitCode : EXIT.notStarted;
        return refuse(`${formatName(resource)} was not acquired (${outcome.refusal}). ${outcome.reason}`, code);
      }
      const exitCode = signal.aborted ? refuse("Interrupted.") : await runner.run(outcome.lock, program, args);
      const details = { command: "run", program, exitCode };
      const released = await releaseOwnLock(context, outcome.lock, `run ${program}: exit code ${exitCode}`, details);
      if (released === "unknown") output.note("The release was not confirmed. The lock expires within its TTL.");
      const isLost = runner.hasStarted && (released === "expired" || released === "lost");
      if (!isLost || exitCode === EXIT.lost) return exitCode;
      output.note(`The lock was lost before its release. The program exited with code ${exitCode}.`);
      return EXIT.lost;
    } finally {
      runner.close();
    }
  },
};

/** Ends when the lock is released or lost. */
async function keepExtending(engine: RedlockEngine, lock: Lock, ttlMs: number, runner: ProgramRunner): Promise<void> {
  const intervalMs = Math.min(EXTEND_INTERVAL_MS_MAX, lock.remaining() / 5);
  runner.updateDeadline(lock);
  for (;;) {
    await sleep(intervalMs, undefined, { ref: false });
    if (lock.remaining() === 0) return;
    if ((await engine.tryExtend(lock, ttlMs)).kind === "extended") runner.updateDeadline(lock);
  }
}

function parseOutageExitCode(value: Values[string]): number {
  if (value === undefined) return EXIT.outage;
  if (/^\d+$/.test(String(value)) && Number(value) <= 255) return Number(value);
  throw new UsageError("--outage-exit-code must be an integer from 0 to 255.");
}
