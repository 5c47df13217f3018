import { setTimeout as sleep } from "node:timers/promises";
import { type LabFault, labClientName } from "@/lib/contract";
import { abortable } from "./abortable";
import type { AcquireWishes, ClientCommands } from "./client-commands";
import type { LabClient, RemoteCommand } from "./lab-client";
import type { NetworkFaults } from "./network-faults";
import type { Grant, Refusal, Try } from "./reading";
import type { LabRecord } from "./record";
import type { Stage } from "./stage";

const AGAIN_MS = 250;
/** How many attempts may fail because the machine is busy. */
const SILENT_TRIES_MAX = 4;
const TRIES_MAX = 100;

/** One client of a run. Everything it does, and everything done to it, is recorded. */
export class Actor {
  readonly client: LabClient;
  /** Its connections to the nodes. */
  readonly network: NetworkFaults;
  readonly #record: LabRecord;
  readonly #signal: AbortSignal;

  constructor(client: LabClient, network: NetworkFaults, stage: Pick<Stage, "record" | "signal">) {
    this.client = client;
    this.network = network;
    this.#record = stage.record;
    this.#signal = stage.signal;
  }

  get name(): string {
    return this.client.name;
  }

  // Its process does these, see `ClientCommands`. They reject when the run ends first.
  readonly bootstrap = this.#command("bootstrap");
  readonly contend = this.#command("contend");
  readonly gather = this.#command("gather");
  readonly raw = this.#command("raw");
  readonly readClocks = this.#command("readClocks");
  readonly release = this.#command("release");
  readonly work = this.#command("work");
  readonly write = this.#command("write");

  /** Tries once. */
  acquire(resource: string, ttlMs: number, wishes: AcquireWishes = {}): ReturnType<RemoteCommand<"acquire">> {
    return this.#command("acquire")(resource, ttlMs, wishes);
  }

  /**
   * Acquires a lock that is free on a majority of running masters. A refusal in which no node reports a holder means that the machine was busy, so it
   * is tried again, a few times.
   */
  async tryAcquire(resource: string, ttlMs: number, wishes?: AcquireWishes): Promise<Try> {
    for (let tries = 1; ; tries += 1) {
      const tried = await this.acquire(resource, ttlMs, wishes);
      if (tried.kind === "granted" || tries === SILENT_TRIES_MAX || !isSilent(tried)) return tried;
      await this.probe();
    }
  }

  /** Acquires a free lock, see `tryAcquire`. @throws Error when it is refused, so that the scenario cannot show its claim */
  async acquireFree(resource: string, ttlMs: number, wishes?: AcquireWishes): Promise<Grant> {
    const taken = await this.tryAcquire(resource, ttlMs, wishes);
    if (taken.kind === "granted") return taken;
    throw new Error(
      `${labClientName(this.name)} could not acquire a free lock: ${taken.text} (${votesInWords(taken)}).`,
    );
  }

  /**
   * Tries until the lock is granted.
   *
   * @param onRefused called after the first refusal
   * @throws Error after many attempts
   */
  async acquireWhenFree(
    resource: string,
    ttlMs: number,
    { onRefused, ...wishes }: AcquireWishes & { readonly onRefused?: (refusal: Refusal) => void } = {},
  ): Promise<Grant> {
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const taken = await this.acquire(resource, ttlMs, wishes);
      if (taken.kind === "granted") return taken;
      if (tries === 0) onRefused?.(taken);
      if (isSilent(taken)) await this.probe();
      await abortable(this.#signal, sleep(AGAIN_MS));
    }
    throw new Error(`${labClientName(this.name)} could not acquire the lock in ${TRIES_MAX} attempts.`);
  }

  /** Waits until it is connected to these nodes again. */
  async reach(nodes: readonly string[]): Promise<void> {
    const isReached = await this.#command("reach")(nodes);
    if (!isReached) throw new Error(`${labClientName(this.name)} could not connect to ${nodes.join(", ")}.`);
  }

  /** Lets it probe its nodes again. A node whose clock it read too slowly gets no vote request until the clock is read again. */
  async probe(): Promise<void> {
    await this.#command("reach")(this.network.nodes);
  }

  /** SIGSTOP. */
  pause(): void {
    this.#fault("paused (SIGSTOP)", "pause");
    this.client.pause();
  }

  /** SIGCONT. */
  resume(): void {
    this.#fault("resumed (SIGCONT)", "heal");
    this.client.resume();
  }

  /** SIGKILL. Its locks stay until they expire. */
  async kill(): Promise<void> {
    this.#fault("killed (SIGKILL)", "kill");
    await abortable(this.#signal, this.client.end());
  }

  async close(): Promise<void> {
    await this.client.end();
    this.network.close();
  }

  #command<Name extends keyof ClientCommands>(name: Name): RemoteCommand<Name> {
    return (...input) => {
      const answer = abortable(this.#signal, this.client.call(name, ...input));
      // A scenario may await it later. If the run ends before that, the rejection must not be unhandled.
      answer.catch(() => {});
      return answer;
    };
  }

  #fault(text: string, act: LabFault): void {
    this.#record.note({ kind: "fault", target: `client ${this.name}`, client: this.name, text, act, links: [] });
  }
}

/** Whether it was refused although no node reported a holder or a quarantine. */
function isSilent({ votes }: Refusal): boolean {
  return !votes.some(({ kind }) => kind === "refused" || kind === "quarantined");
}

/** Why nodes withheld their votes, short enough for a headline. The event log has the full replies. */
export function summarizeRefusal({ votes }: Pick<Try, "votes">): string {
  const withheld = votes.filter(({ kind }) => kind !== "granted" && kind !== "pending");
  const byReason = Map.groupBy(withheld, ({ kind, code }) =>
    code === "clock" ? "excluded for clock skew" : kind === "refused" ? "already locked" : kind,
  );
  const reasons = [...byReason].map(
    ([reason, own]) => `${own.length === 1 ? "node" : "nodes"} ${own.map(({ node }) => node).join(", ")} ${reason}`,
  );
  return reasons.join("; ") || "the votes arrived too late";
}

/** The reply of each node. */
function votesInWords({ votes }: Pick<Try, "votes">): string {
  return votes.map(({ node, text }) => `${node} ${text}`).join("; ");
}
