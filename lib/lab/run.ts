import {
  AppError,
  type LabCommandBody,
  type LabCrowd,
  type LabEvent,
  type LabRun,
  type LabRunSummary,
  refusedField,
} from "@/lib/contract";
import { judge } from "./judge";
import { LabRecord } from "./record";
import type { Scenario } from "./scenario";
import { Stage } from "./stage";

const LAST_SIGHT_MS = 400;

interface RunOptions {
  readonly id: string;
  readonly scenario: Scenario;
  readonly seed: number;
  readonly n?: number;
  /** Only for a scenario with a crowd. */
  readonly crowd?: LabCrowd;
  /** For the data of the servers. */
  readonly folder: string;
  /** Path of the bundled client. */
  readonly clientProgram: string;
  /** After this time the run is ended, milliseconds. */
  readonly limitMs: number;
  /** Called after each event, and when its state changes. */
  readonly onChange?: () => void;
}

/** @throws AppError invalid_request when a scenario does not support this number of nodes, or has no crowd */
export function checkChoice({ n: own, crowd: usual }: Scenario, { n, crowd }: Pick<RunOptions, "n" | "crowd">): void {
  if (n !== undefined && (n < own.least || n > own.most)) {
    throw refusedField("body", "n", n, `from ${own.least} to ${own.most} for this scenario`);
  }
  if (crowd !== undefined && usual === undefined) {
    throw refusedField("body", "crowd", crowd, "is not supported by this scenario");
  }
}

/** One run of one scenario, from the start of its processes to their end. */
export class Run {
  readonly id: string;
  readonly scenario: Scenario;
  readonly seed: number;
  readonly n: number;
  /** Null where the scenario has none. */
  readonly crowd: LabCrowd | null;
  /** Resolves when the run is over and all its processes have ended. Never rejects. */
  readonly over: Promise<void>;
  readonly #options: RunOptions;
  readonly #record = new LabRecord(() => this.#options.onChange?.());
  readonly #ending = new AbortController();
  #state: LabRun["state"] = "starting";
  #endsAs: LabRun["state"] | null = null;
  #problem: string | null = null;
  #tookMs: number | null = null;
  #stage: Stage | null = null;

  /** @throws AppError invalid_request when the scenario does not support this choice */
  constructor(options: RunOptions) {
    const { scenario, n = scenario.n.usual } = options;
    checkChoice(scenario, options);
    this.#options = options;
    this.id = options.id;
    this.scenario = scenario;
    this.seed = options.seed;
    this.n = n;
    this.crowd = options.crowd ?? scenario.crowd ?? null;
    this.over = this.#go();
  }

  get isOn(): boolean {
    return this.#tookMs === null;
  }

  /** Ends it now. @param because the reason, if no viewer ended it */
  stop(because: string | null = null): void {
    if (this.#endsAs === null) this.#problem = because;
    this.#end("stopped");
  }

  /** The events after the first `from`. */
  since(from: number): readonly LabEvent[] {
    return this.#record.since(from);
  }

  /**
   * Carries out a command, if the scenario accepts them.
   *
   * @returns what was done, in words
   * @throws AppError lab_busy, invalid_request, lab_unavailable; not_found when the run ends in the meantime
   */
  async command(command: LabCommandBody): Promise<string> {
    if (this.#stage === null) throw new AppError("lab_busy", "This run does not accept commands yet.");
    try {
      return await this.#stage.command(command);
    } catch (error) {
      if (error !== this.#ending.signal.reason) throw error;
      throw new AppError("not_found", "The run ended before the command completed.", { cause: error });
    }
  }

  summary(): LabRunSummary {
    const { id, seed, n, crowd } = this;
    const tookMs = this.#tookMs ?? this.#record.tookMs;
    return { id, scenario: this.scenario.id, seed, n, crowd, state: this.#state, tookMs };
  }

  /** The record so far, with its verdict. */
  view(): LabRun {
    const { events } = this.#record;
    const { claims, overlaps } = judge(events);
    const isJudged = this.#state === "met" || this.#state === "not_met";
    return {
      ...this.summary(),
      problem: this.#problem,
      events: [...events],
      claims: [...claims],
      overlaps: overlaps.map(({ first, second, overlapMs }) => ({ first: first.id, second: second.id, overlapMs })),
      checks: isJudged ? this.#checks(events) : [],
      answers: isJudged ? this.#answers(events) : [],
    };
  }

  #checks(events: readonly LabEvent[]): LabRun["checks"] {
    return Object.entries(this.scenario.check(events, this.n, this.crowd)).map(([says, isMet]) => ({ says, isMet }));
  }

  #answers(events: readonly LabEvent[]): LabRun["answers"] {
    const { questions = [] } = this.scenario;
    return questions.map(({ id, answer }) => ({ question: id, option: answer(events, this.n) }));
  }

  async #go(): Promise<void> {
    const timer = setTimeout(() => this.#end("timed_out"), this.#options.limitMs);
    try {
      await this.#play();
      const isMet = this.#checks(this.#record.events).every((check) => check.isMet);
      this.#end(isMet ? "met" : "not_met");
    } catch (error) {
      if (this.#endsAs === null) this.#problem = error instanceof Error ? error.message : String(error);
      this.#end("failed");
    }
    clearTimeout(timer);
    await this.#stage?.close();
    // Only the record is kept after the run.
    this.#stage = null;
    this.#tookMs = this.#record.tookMs;
    // Set last, so that the processes are gone when the state says that the run is over.
    this.#state = this.#endsAs ?? "failed";
    this.#options.onChange?.();
  }

  async #play(): Promise<void> {
    const { seed, n, crowd } = this;
    const { signal } = this.#ending;
    const { folder, clientProgram } = this.#options;
    const { servers, lookEveryMs } = this.scenario;
    const record = this.#record;
    const stage = await Stage.open({ n, seed, crowd, servers, lookEveryMs, folder, clientProgram, record, signal });
    this.#stage = stage;
    signal.throwIfAborted();
    this.#state = "playing";
    this.#options.onChange?.();
    await this.scenario.play(stage);
    // Leaves time for the last event to be read from the nodes and shown.
    await stage.pauseMs(LAST_SIGHT_MS);
    await stage.until(() => true, "the final node state");
    signal.throwIfAborted();
    if (this.#record.isFull) throw new Error("The run exceeded its event log limit.");
  }

  /** Only the first call counts. */
  #end(state: Exclude<LabRun["state"], "starting" | "playing">): void {
    if (this.#endsAs !== null) return;
    this.#endsAs = state;
    this.#ending.abort(new Error(`The run has ended: ${state}.`));
  }
}
