import { fork } from "node:child_process";
import { once } from "node:events";
import type { Keeper } from "./keeper-process";

const END_WITHIN_MS = 2000;

/** A lock client in a process of its own. Messages use the channel that Node gives a child process. */
export interface ClientProcess {
  readonly pid: number | null;
  send(message: object): void;
  /** SIGSTOP. Its locks continue to run down. */
  pause(): void;
  /** SIGCONT. */
  resume(): void;
  /** SIGKILL; resolves when the process has ended. */
  end(): Promise<void>;
}

export interface ClientListeners {
  /** Called with each message, which is not validated. */
  onMessage(message: unknown): void;
  /** Called once, when the process has ended or could not be started. */
  onEnd(): void;
}

/**
 * Starts a bundled client. It exits when its channel closes. One that is paused then is ended by the keeper.
 *
 * @param program file that Node can run directly
 * @param task passed as its only argument, as JSON
 * @param keeper ends the client when the console is gone
 */
export function startClientProcess(
  program: string,
  task: object,
  { onMessage, onEnd }: ClientListeners,
  keeper: Keeper,
): ClientProcess {
  const child = fork(program, [JSON.stringify(task)], {
    // The options of this process may contain a debugger port, which is already in use.
    execArgv: [],
    stdio: ["ignore", "ignore", "ignore", "ipc"],
    // A session of its own, so that Ctrl-C only reaches the console, which then ends its clients in order.
    detached: true,
  });
  if (child.pid !== undefined) keeper.watch(child.pid);
  let hasEnded = false;
  const over = (): void => {
    if (hasEnded) return;
    hasEnded = true;
    if (child.pid !== undefined) keeper.forget(child.pid);
    onEnd();
  };
  child.on("message", onMessage);
  child.once("exit", over);
  child.once("error", over);
  return {
    get pid() {
      return child.pid ?? null;
    },
    send: (message) => {
      // Fails if the client has just exited, which `onEnd` reports.
      child.send(message, () => {});
    },
    pause: () => void child.kill("SIGSTOP"),
    resume: () => void child.kill("SIGCONT"),
    async end() {
      if (hasEnded) return;
      const gone = once(child, "exit", { signal: AbortSignal.timeout(END_WITHIN_MS) });
      child.kill("SIGKILL");
      await gone.catch(() => {});
    },
  };
}
