import { existsSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import * as z from "zod";
import { AppError, type AuditEntry, SerialQueue } from "@/lib/contract";
import { type ClientProcess, type EmbeddedCluster, programFile } from "@/lib/embedded";
import { asToken } from "@/lib/engine/core";
import { fingerprintOf, type Guard } from "@/lib/engine/redis";
import type { Master } from "@/lib/masters";
import type { ServiceTask } from "./demonstration-main";
import { parseRevokes, removeRevoked } from "./demonstration-revoked";
import type { DemonstrationRoster } from "./demonstration-roster";

const SERVICES: readonly ServiceTask["name"][] = [
  "invoice-worker",
  "report-builder",
  "checkout-api",
  "checkout-api",
  "mail-worker",
  "image-resizer",
];
/** A hung node or client must not block `stop`. */
const STOP_TIMEOUT_MS = 2000;
const TTL_MS_MAX = 45 * 60_000;

const abandonedLockSchema = z.object({ resources: z.array(z.string()), token: z.string(), remainingMs: z.number() });
type AbandonedLock = z.infer<typeof abandonedLockSchema>;

interface DemonstrationOptions {
  readonly embedded: EmbeddedCluster;
  readonly roster: DemonstrationRoster;
  readonly masters: readonly Master[];
  /** The latest revokes in the audit log, which also has those of the CLI. */
  readonly listRevokes: () => Promise<readonly AuditEntry[]>;
  /** The restart guard of the console. */
  readonly guard: Guard;
  /** The longest TTL that the console accepts. */
  readonly maxTtlMs: number;
  /** See `MastersOptions`. */
  readonly nodeTimeoutMs: number | undefined;
}

/** Runs client processes on the embedded nodes: healthy ones, one that crashes, one that hangs and one that outlasts its TTL. */
export class Demonstration {
  readonly #options: DemonstrationOptions;
  readonly #program = programFile(".next/demonstration-client.mjs");
  readonly #listeners = new Set<() => void>();
  /** Each running process with the promise of its exit. */
  readonly #processes = new Map<ClientProcess, Promise<void>>();
  #abandoned: AbandonedLock | null = null;
  #nextCrash: NodeJS.Timeout | undefined;
  #isRunning = false;
  readonly #changes = new SerialQueue();

  constructor(options: DemonstrationOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#isRunning;
  }

  get clients(): number {
    return this.#processes.size;
  }

  /** Calls back when `isRunning` or `clients` changes. @returns unsubscribes */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Without effect when already running. @throws AppError lab_unavailable */
  start(): Promise<void> {
    return this.#changes.run(async () => {
      if (this.#isRunning) return;
      if (!existsSync(this.#program)) {
        throw new AppError("lab_unavailable", "The demonstration client is not built. Run `npm run build`.");
      }
      this.#isRunning = true;
      for (const name of SERVICES) this.#spawn(name);
    });
  }

  /** Ends the processes and their issues, and releases their locks. Resolves in limited time. */
  stop(): Promise<void> {
    return this.#changes.run(async () => {
      if (!this.#isRunning) return;
      this.#isRunning = false;
      clearTimeout(this.#nextCrash);
      for (const client of this.#processes.keys()) client.send({ kind: "stop" });
      const crashedToken = this.#abandoned?.token;
      await waitBriefly([...this.#processes.values(), this.#releaseAbandoned()]);
      await Promise.all([...this.#processes.keys()].map((client) => client.end()));
      this.#options.roster.retireAll();
      await waitBriefly([this.#removeRevoked(crashedToken)]);
      this.#notify();
    });
  }

  #spawn(name: ServiceTask["name"]): void {
    const { embedded, guard, nodeTimeoutMs, roster, maxTtlMs } = this.#options;
    // The guard would remember the long TTL of the crashed holder, and lengthen every later quarantine to it.
    const isGuarded = name !== "invoice-worker";
    const task: ServiceTask = {
      name,
      // The guard knows the servers by these addresses, not by those of the console's fault proxies.
      urls: embedded.nodes.map(({ id, address }) => `redis://${address}#${id}`),
      settings: { nodeTimeoutMs, guard: isGuarded ? { mode: guard.mode, maxTtlMs: guard.maxTtlMs } : { mode: "off" } },
      maxTtlMs: isGuarded ? guard.maxTtlMs : Math.min(maxTtlMs, TTL_MS_MAX),
    };
    const { promise: exited, resolve: markExited } = Promise.withResolvers<void>();
    const client = embedded.startClient(this.#program, task, {
      onMessage: (message) => {
        const lock = abandonedLockSchema.safeParse(message);
        if (lock.success && this.#isRunning) this.#crash(client, lock.data);
      },
      onEnd: () => {
        this.#processes.delete(client);
        markExited();
        this.#notify();
      },
    });
    if (client.pid !== null) roster.add(name, client.pid);
    this.#processes.set(client, exited);
    this.#notify();
  }

  #crash(client: ClientProcess, lock: AbandonedLock): void {
    void client.end();
    this.#abandoned = lock;
    this.#nextCrash = setTimeout(() => void this.#repeatIfUnresolved(lock), Math.max(0, lock.remainingMs - 1000));
  }

  /** Otherwise the crashed holder would be gone after one TTL, perhaps before anyone has looked. */
  async #repeatIfUnresolved(lock: AbandonedLock): Promise<void> {
    const answers = await Promise.all(this.#options.masters.map((master) => master.read(lock.resources)));
    const isHeld = answers.some(
      (answer) => answer.kind === "readings" && answer.readings.some(({ value }) => value === lock.token),
    );
    if (isHeld && this.#abandoned === lock) this.#spawn("invoice-worker");
  }

  async #releaseAbandoned(): Promise<void> {
    const lock = this.#abandoned;
    this.#abandoned = null;
    if (lock === null) return;
    const request = { resources: lock.resources, token: asToken(lock.token), keepTryingForMs: lock.remainingMs };
    await Promise.all(this.#options.masters.map((master) => master.release(request)));
  }

  /** A revoke replaces the token, so no release removes the key. The name proves nothing: a user may have the same. */
  async #removeRevoked(crashedToken: string | undefined): Promise<void> {
    const { listRevokes, masters, roster } = this.#options;
    const crashed = crashedToken && fingerprintOf(crashedToken);
    const own = parseRevokes(await listRevokes()).filter(
      ({ fingerprint, client }) => fingerprint === crashed || roster.isRetired(client),
    );
    await Promise.all(own.map((revoke) => removeRevoked(masters, revoke)));
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}

function waitBriefly(work: readonly Promise<void>[]): Promise<unknown> {
  return Promise.race([Promise.allSettled(work), sleep(STOP_TIMEOUT_MS, undefined, { ref: false })]);
}
