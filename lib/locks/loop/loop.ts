import { TURN_MS } from "../observe/pace";
import { ASSESS, READ, type Stage } from "./stages";
import type { Parts } from "./wiring";

/** Runs the stages in `stages.ts` for one cluster, from `start` to `stop`. */
export class Loop {
  readonly #parts: Parts;
  readonly #unsubscribes: (() => void)[] = [];
  /** The stages that wait for CPU time. */
  readonly #waiting = new Set<Stage>();
  #cancelTurn = (): void => undefined;
  #started: Promise<void> | undefined;

  constructor(parts: Parts) {
    this.#parts = parts;
    const { rules } = parts.options;
    if (rules !== undefined) this.#unsubscribes.push(rules.onChange(() => parts.assessor.applyRules()));
  }

  /** Resolves when the first scans have ended, or when it is time to show the locks found so far. */
  start(): Promise<void> {
    this.#started ??= this.#start();
    return this.#started;
  }

  async #start(): Promise<void> {
    const { options, view, mirror, reader, poller, phase, failures } = this.#parts;
    view.startedAt = options.clock.now();
    for (const watch of mirror.watches)
      this.#unsubscribes.push(
        watch.column.master.onChange(() => failures.attempt("servers", () => reader.noteStatus(watch))),
      );
    this.#scheduleTurn(TURN_MS);
    await mirror.start();
    await poller.nameNewClients();
    if (phase.current === "starting") phase.current = "open";
  }

  stop(): void {
    const { phase, reader, clients, traces, mirror, publisher } = this.#parts;
    phase.current = "stopped";
    this.#cancelTurn();
    for (const part of [reader, clients, traces, mirror, publisher]) part.stop();
    for (const unsubscribe of this.#unsubscribes.splice(0)) unsubscribe();
  }

  async #turn(): Promise<void> {
    const parts = this.#parts;
    for (const stage of [...READ, ...ASSESS]) {
      if (parts.phase.current !== "open" && !READ.includes(stage)) return;
      const done = parts.failures.settle(stage.area, this.#run(stage));
      if (!stage.isBackground) await done;
    }
  }

  async #run(stage: Stage): Promise<void> {
    const parts = this.#parts;
    if (this.#waiting.has(stage)) return;
    if (stage.priority !== undefined) {
      this.#waiting.add(stage);
      await parts.scheduler.waitForTurn(stage.priority);
      this.#waiting.delete(stage);
    }
    if (parts.phase.current !== "stopped") await stage.run(parts);
  }

  #scheduleTurn(delayMs: number): void {
    const { options, phase, delay, view, pace, failures } = this.#parts;
    if (phase.current === "stopped") return;
    this.#cancelTurn();
    this.#cancelTurn = delay.schedule(delayMs, () => {
      const startedAt = options.clock.now();
      this.#measureDelay();
      // After a suspension, an idle console would not catch up until its next check.
      if (view.recentGap !== undefined) pace.noteActivity();
      void failures
        .settle("assessment", this.#turn())
        .finally(() => this.#scheduleTurn(Math.max(0, startedAt + TURN_MS - options.clock.now())));
    });
  }

  /** Keeps a timer pending during a long turn, since its lateness shows a stall. */
  #measureDelay(): void {
    this.#cancelTurn = this.#parts.delay.schedule(TURN_MS / 2, () => this.#measureDelay());
  }
}
