import { formatDuration, type LabEvent, labClientName } from "@/lib/contract";
import type { ClientListeners, ClientProcess } from "@/lib/embedded";
import type { ClientCommands } from "./client-commands";
import type { ClientNews, ClientOrder } from "./client-task";

const ANSWER_WITHIN_MS = 15_000;

/** A request without a reply yet. */
interface Waiting {
  resolve(answer: unknown): void;
  reject(error: Error): void;
  /** Undefined while its process is paused: it replies when it continues, and the lab must know what it did by then. */
  timer: NodeJS.Timeout | undefined;
}

/** A function of the client process, as it is called from here. */
export type RemoteCommand<Name extends keyof ClientCommands> = (
  ...input: Parameters<ClientCommands[Name]>
) => Promise<Awaited<ReturnType<ClientCommands[Name]>>>;

/** The lab's side of the channel to one client process. */
export class LabClient {
  readonly name: string;
  readonly #process: ClientProcess;
  readonly #onHappening: (event: LabEvent) => void;
  readonly #waiting = new Map<number, Waiting>();
  #orders = 0;
  #isPaused = false;
  #hasEnded = false;

  /** @param start starts the process */
  constructor(
    name: string,
    start: (listeners: ClientListeners) => ClientProcess,
    onHappening: (event: LabEvent) => void,
  ) {
    this.name = name;
    this.#onHappening = onHappening;
    this.#process = start({
      onMessage: (message) => this.#receive(message as ClientNews),
      onEnd: () => this.#end(),
    });
  }

  get pid(): number | null {
    return this.#process.pid;
  }

  /** Resolves when it has had time to connect. @throws Error when it ends first, or is not ready in time */
  ready(): Promise<unknown> {
    return this.#wait(0);
  }

  /** Calls a function of the process. @throws Error when the process has ended, does not answer in time, or could not do it */
  async call<Name extends keyof ClientCommands>(
    command: Name,
    ...input: Parameters<RemoteCommand<Name>>
  ): ReturnType<RemoteCommand<Name>> {
    this.#orders += 1;
    const answer = this.#wait(this.#orders);
    const order: ClientOrder = { order: this.#orders, command, input };
    this.#process.send(order);
    return (await answer) as Awaited<ReturnType<ClientCommands[Name]>>;
  }

  /** SIGSTOP. Requests wait without a time limit until the process continues. */
  pause(): void {
    this.#process.pause();
    this.#isPaused = true;
    for (const [order, waiting] of this.#waiting) this.#time(order, waiting);
  }

  /** SIGCONT. */
  resume(): void {
    this.#process.resume();
    this.#isPaused = false;
    for (const [order, waiting] of this.#waiting) this.#time(order, waiting);
  }

  /** SIGKILL. */
  end(): Promise<void> {
    return this.#process.end();
  }

  #wait(order: number): Promise<unknown> {
    if (this.#hasEnded) return Promise.reject(this.#gone());
    return new Promise((resolve, reject) => {
      const waiting: Waiting = { resolve, reject, timer: undefined };
      this.#waiting.set(order, waiting);
      this.#time(order, waiting);
    });
  }

  /** Starts the time limit of a request again. */
  #time(order: number, waiting: Waiting): void {
    clearTimeout(waiting.timer);
    const say = `Client ${labClientName(this.name)} did not respond within ${formatDuration(ANSWER_WITHIN_MS)}.`;
    waiting.timer = this.#isPaused
      ? undefined
      : setTimeout(() => this.#take(order)?.reject(new Error(say)), ANSWER_WITHIN_MS);
  }

  /** Ends the wait for a reply. @returns undefined when there was none */
  #take(order: number): Waiting | undefined {
    const waiting = this.#waiting.get(order);
    clearTimeout(waiting?.timer);
    this.#waiting.delete(order);
    return waiting;
  }

  #receive(news: ClientNews): void {
    if (news.kind === "ready") this.#take(0)?.resolve(undefined);
    else if (news.kind === "happened") this.#onHappening(news.event);
    else if (news.kind === "answer") this.#take(news.order)?.resolve(news.answer);
    else this.#take(news.order)?.reject(new Error(`Client ${labClientName(this.name)}: ${news.text}`));
  }

  #end(): void {
    this.#hasEnded = true;
    for (const order of [...this.#waiting.keys()]) this.#take(order)?.reject(this.#gone());
  }

  #gone(): Error {
    return new Error(`The process of client ${labClientName(this.name)} has exited.`);
  }
}
