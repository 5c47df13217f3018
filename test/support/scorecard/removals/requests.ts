// Runs the real endpoints in the console or in a direct command, and notes which keys they read and changed.

import { type ActionContext, type Calls, Holdings } from "@/lib/api/actions";
import { createLocalCall } from "@/lib/api/run-endpoint";
import { AppError, type AuditEntry, type LockDetail } from "@/lib/contract";
import { entriesByLock, type Inventory } from "@/lib/locks";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { connect, connectProcess, createKeyLog, createNetwork, type KeyLog, type Network } from "./connection";
import type { Dice } from "./history";
import type { TrueKey } from "./truth";
import type { World } from "./world";

const ADMIN = { name: "ann", role: "admin", patterns: null, clusters: null } as const;
/** A console learns of another process's action within this time. */
const FOLLOW_MS = 1000;

/** Where a request runs. An emergency command is a direct one that cannot read the audit log. */
export type Origin = "console" | "second console" | "direct" | "emergency";
export type Verb = "force-expire" | "revoke";
export type Answer = Calls[`POST /locks/{id}/${Verb}`]["answer"];
export type Body = Calls["POST /locks/{id}/force-expire"]["body"];

export interface Item {
  readonly lock: string;
  readonly body: Body;
}

/** One request about one lock, and what it really did. Times are milliseconds on the virtual clock. */
export interface Exchange extends KeyLog {
  readonly lock: string;
  readonly verb: Verb;
  readonly body: Body;
  readonly isDirect: boolean;
  readonly answer: Answer | null;
  readonly error: { readonly code: string; readonly message: string; readonly details?: unknown } | null;
  readonly from: number;
  readonly until: number;
  /** The keys before and after it, also those that it could not read. */
  readonly before: readonly TrueKey[];
  readonly after: readonly TrueKey[];
}

/** A fault to put back into the product, by changing what it is sent or can read. */
export interface Mutant {
  readonly changeBody?: (body: Body) => Body;
  readonly changeAnswer?: (answer: Answer) => Answer;
  readonly changeLock?: (lock: LockDetail) => LockDetail;
  readonly changeEntry?: (entry: AuditEntry) => AuditEntry;
}

export class Requests {
  readonly #world: World;
  readonly #dice: Dice;
  readonly #origin: Origin;
  readonly #mutant: Mutant;
  readonly #network: Network;

  constructor(world: World, dice: Dice, origin: Origin, mutant: Mutant = {}, network?: Network) {
    this.#world = world;
    this.#dice = dice;
    this.#origin = origin;
    this.#mutant = mutant;
    this.#network = network ?? createNetwork(world, () => Math.round(dice.between(0, 10)));
  }

  get #isDirect(): boolean {
    return this.#origin === "direct" || this.#origin === "emergency";
  }

  readLock(lock: string): Promise<LockDetail> {
    return this.#run(({ cluster }) => cluster.inventory.lookup.detail(lock, ADMIN));
  }

  async send(verb: Verb, lock: string, body: Body): Promise<Exchange> {
    const [exchange] = await this.#exchange(verb, [{ lock, body }], false);
    return exchange as Exchange;
  }

  /** One request to the endpoint for lists, with one exchange for each of its locks. */
  sendBulk(verb: Verb, items: readonly Item[]): Promise<Exchange[]> {
    return this.#exchange(verb, items, true);
  }

  /** @returns the code of the refusal; null if the key was restored */
  undo(lock: string): Promise<string | null> {
    return this.#run(async (context) => {
      const call = createLocalCall(context, "checker");
      try {
        await call("POST /locks/{id}/undo", { params: { id: toId(lock) }, body: {} });
        return null;
      } catch (error) {
        if (!AppError.is(error)) throw error;
        return error.code;
      }
    });
  }

  #exchange(verb: Verb, sent: readonly Item[], isBulk: boolean): Promise<Exchange[]> {
    const world = this.#world;
    const items = sent.map(({ lock, body }) => ({ lock, body: this.#mutant.changeBody?.(body) ?? body }));
    const log = createKeyLog();
    return this.#run(async (context) => {
      const from = world.now;
      const keysBefore = sent.flatMap(({ lock }) => world.listKeys(lock));
      const results = await callEndpoint(context, verb, items, isBulk);
      return sent.map(({ lock, body }, index): Exchange => {
        const isOwn = (key: TrueKey): boolean => key.lock === lock;
        const { answer = null, error = null } = results[index] ?? {};
        const changed = log.changed.filter(isOwn);
        if (changed.length > 0 || log.unanswered.length > 0)
          world.truth[verb === "revoke" ? "revokes" : "removals"].push({
            lock,
            fingerprint: body.fingerprint,
            from,
            changedAt: changed[0]?.changedAt ?? Number.POSITIVE_INFINITY,
            at: world.now,
            nodes: changed.map(({ node }) => node),
          });
        return {
          ...log,
          read: log.read.filter(isOwn),
          changed,
          lock,
          verb,
          body,
          isDirect: this.#isDirect,
          answer: answer && (this.#mutant.changeAnswer?.(answer) ?? answer),
          error,
          from,
          until: world.now,
          before: keysBefore.filter(isOwn),
          after: world.listKeys(lock),
        };
      });
    }, log);
  }

  async #run<Result>(work: (context: ActionContext) => Promise<Result>, log?: KeyLog): Promise<Result> {
    const world = this.#world;
    const { simulation } = world;
    if (this.#origin === "second console") return work(this.#createContext(world.secondInventory as Inventory, log));
    if (!this.#isDirect) {
      let inventory: Inventory;
      // The console can fail again while this request waits for its turn.
      do inventory = await world.waitForConsole();
      while (inventory !== world.inventory);
      world.requests += 1;
      return work(this.#createContext(inventory, log)).finally(() => {
        world.requests -= 1;
      });
    }
    const replyTo = `command-${world.now}-${this.#dice.between(0, 1e6)}`.replace(".", "");
    const inventory = world.createInventory({
      masters: connectProcess(simulation.masters, replyTo),
      clock: simulation.clock,
      isCliCommand: true,
    });
    return work(this.#createContext(inventory, log)).finally(() => inventory.stop());
  }

  #createContext(inventory: Inventory, log: KeyLog = createKeyLog()): ActionContext {
    const world = this.#world;
    const { simulation } = world;
    const { actions, clock } = simulation;
    const isEmergency = this.#origin === "emergency";
    const change = this.#mutant.changeEntry ?? ((entry: AuditEntry) => entry);
    const cluster: Partial<ActionContext["cluster"]> = {
      config: { id: "main", readOnly: false },
      masters: simulation.masters.map((master) => connect(world, master, this.#network, log)),
      layouts: KNOWN_LAYOUTS,
      inventory,
      holdings: new Holdings(),
      demonstration: null,
      wallClock: () => simulation.wallClock(),
      newId: () => `${world.now}-${actions.length}-${this.#dice.between(0, 1e6)}`,
      newToken: () => String(Math.round(this.#dice.between(0, 1e9))).padEnd(40, "a"),
      audit: {
        append: async (entry) => void actions.push(change(entry)),
        list: async ({ resource, from = 0, limit }) => {
          if (isEmergency) throw new Error("The database is down.");
          return actions
            .filter((entry) => entry.at >= from)
            .filter((entry) => entriesByLock(entry).some(({ target }) => target === (resource ?? target)))
            .slice(-limit)
            .toReversed();
        },
        unreadable: async () => null,
        problem: async () => null,
        close: async () => undefined,
      },
      onAction: (entry) => {
        inventory.record.noteAction(change(entry));
        const follow = (): void => {
          for (const other of [world.inventory, world.secondInventory])
            if (other !== inventory) other?.record.noteAction(change(entry));
        };
        if (this.#isDirect || world.secondInventory !== null) clock.schedule(this.#dice.between(0, FOLLOW_MS), follow);
      },
    };
    const console = { config: { readOnly: false }, stopping: new AbortController().signal };
    return {
      cluster,
      console,
      caller: { actor: "ann", person: ADMIN, isEmergency, isDirect: this.#isDirect },
    } as ActionContext;
  }
}

function toId(lock: string): string {
  return `~${Buffer.from(lock).toString("base64url")}`;
}

async function callEndpoint(
  context: ActionContext,
  verb: Verb,
  items: readonly Item[],
  isBulk: boolean,
): Promise<Pick<Exchange, "answer" | "error">[]> {
  const call = createLocalCall(context, "checker");
  const { lock, body } = items[0] as Item;
  try {
    if (!isBulk)
      return [{ answer: await call(`POST /locks/{id}/${verb}`, { params: { id: toId(lock) }, body }), error: null }];
    const listed = items.map(({ lock, body: { reason, dryRun, nodes, ...item } }) => ({ ...item, resource: lock }));
    const bulk = { reason: body.reason, dryRun: body.dryRun, statuses: "any", items: listed } as const;
    return (await call(`POST /locks/bulk/${verb}`, { body: bulk })).items;
  } catch (error) {
    if (!AppError.is(error) || error.code === "invalid_request") throw error;
    return items.map(() => ({ answer: null, error }));
  }
}
