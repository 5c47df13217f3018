import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { sql } from "kysely";
import { expect, onTestFinished } from "vitest";
import { Alerts, type Facts } from "@/lib/alerts";
import { EVERY_MS } from "@/lib/alerts/alerts";
import type { PostOptions } from "@/lib/alerts/post";
import { readEnvironment } from "@/lib/config";
import { type AlertList, type ClusterNode, codedIdOf } from "@/lib/contract";
import { Store, type StorePlace } from "@/lib/database";
import { VirtualClock } from "@/lib/engine/testing";
import { PausableClock } from "../engine/pausable-clock";
import { causeOf, clusterNode, clusterOf, NODE_IDS } from "../fakes/view-fixtures";

export const MINUTE_MS = 60_000;
const START_AT = Date.UTC(2026, 0, 1);

type Issue = Facts["issues"][number];
type Body = Readonly<Record<string, unknown>>;

export function createNames(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}:${index}`);
}

/** One critical issue for each lock. */
export function createIssues(names: readonly string[], kind: Issue["kind"] = "no_expiry"): Issue[] {
  const common = causeOf({ kind });
  return names.map((resource) => {
    const items = [{ id: resource, resource, pathId: codedIdOf(resource), fingerprint: null }];
    const cause = { ...common, id: `${kind}-${resource}`, names: resource, items };
    return { ...cause, locks: items, describe: () => cause };
  });
}

interface VirtualConsole {
  readonly alerts: Alerts;
  list(): Promise<AlertList>;
  /** @param cause left out for all alerts. The silence's ID is `silence`. */
  silence(forMs: number, cause?: string): Promise<void>;
  sendTest(): Promise<string | null>;
  stop(): Promise<void>;
  /** From now on it neither evaluates nor reaches the database. */
  kill(): void;
}

/** The alerts of consoles that share a real database, on virtual time. The test sets the nodes and issues. Everything ends with the test. */
export class VirtualAlerts {
  /** Of five nodes. */
  voting = 5;
  /** Replaces fields of the nodes that do not vote. */
  missingNode: Partial<ClusterNode> = {};
  issues: readonly Issue[] = [];
  incidents: Facts["incidents"] = [];
  isDatabaseDown = false;
  /** How far the consoles' wall clock is ahead of the true time. */
  wallLeadMs = 0;
  /** Entries of REDLOCK_ALERTS for consoles that start from now on. */
  webhooks: readonly { readonly form?: string; readonly [field: string]: unknown }[] = [{}];
  fetch: PostOptions["fetch"] = async () => new Response();
  /** In the order sent, with the virtual time. */
  readonly requests: { readonly url: string; readonly at: number; readonly body: Body }[] = [];
  /** Without it, a failure that is reported while the database is up fails the test. */
  mayFail = false;
  readonly failures: unknown[] = [];
  readonly clock = new VirtualClock();
  readonly wallClock = (): number => START_AT + this.clock.now() + this.wallLeadMs;
  readonly store: Store;
  readonly folder: string;
  readonly #running = new Set<Alerts>();
  readonly #replies: Promise<unknown>[] = [];

  private constructor(store: Store, folder: string) {
    this.store = store;
    this.folder = folder;
  }

  static async open(place?: StorePlace): Promise<VirtualAlerts> {
    const folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
    const owner = { cluster: "main", console: "test" };
    const store = await Store.open(place ?? { kind: "file", path: join(folder, "console.db") }, owner);
    if (store.isFile) await sql`PRAGMA synchronous = OFF`.execute(store.database);
    const world = new VirtualAlerts(store, folder);
    onTestFinished(async () => {
      for (const alerts of world.#running) await alerts.stop();
      await store.close();
      rmSync(folder, { recursive: true });
    });
    return world;
  }

  /** The webhooks' response from now on. */
  answer(status: number, headers: Readonly<Record<string, string>> = {}): void {
    this.fetch = async () => new Response(null, { status, headers });
  }

  /** What the webhook of this form has received. Each alert for Alertmanager is one entry. */
  received(form = "json"): Body[] {
    return this.requests.filter(({ url }) => url.includes(form)).flatMap<Body>(({ body }) => body);
  }

  /** The JSON messages as `event title`. */
  get messages(): string[] {
    return this.received().map(({ event, title }) => `${event} ${title}`);
  }

  get events(): unknown[] {
    return this.received().map(({ event }) => event);
  }

  /** @param copy name of the file in `folder` with its local copy */
  start(copy?: string): VirtualConsole {
    const entries = this.webhooks.map((each) => ({
      url: `https://${each.form ?? "json"}.invalid/`,
      afterMs: 0,
      ...each,
    }));
    const { config, errors } = readEnvironment({ REDLOCK_ALERTS: JSON.stringify(entries) });
    expect(errors).toEqual([]);
    const { wallClock } = this;
    const clock = new PausableClock(this.clock);
    let isKilled = false;
    const isDown = (): boolean => this.isDatabaseDown || isKilled;
    const alerts = new Alerts({
      mask: (message) => message,
      clock,
      wallClock,
      store: failWhile(isDown, this.store),
      copy: copy === undefined ? undefined : { path: join(this.folder, copy), database: "test" },
      webhooks: config.alerts,
      frame: { cluster: "main", linkTo: (page) => `https://locks.example.com${page}` },
      facts: async () => this.#readFacts(),
      fetch: (url, init) => this.#send(url, init),
      onFailure: (error) => {
        if (this.mayFail || isDown()) this.failures.push(error);
        else expect.soft(error).toBeNull();
      },
    });
    alerts.start();
    this.#running.add(alerts);
    const list = (): Promise<AlertList> => alerts.list(wallClock());
    return {
      alerts,
      list,
      silence(forMs, cause) {
        const at = wallClock();
        return alerts.addSilence({
          id: "silence",
          at,
          until: at + forMs,
          person: "ann",
          reason: null,
          cause: cause ?? null,
          node: null,
        });
      },
      sendTest: async () => alerts.test((await list()).webhooks[0]?.id ?? "", wallClock()),
      stop: () => {
        this.#running.delete(alerts);
        return alerts.stop();
      },
      kill: () => {
        this.#running.delete(alerts);
        clock.pause();
        isKilled = true;
      },
    };
  }

  /** Plays one evaluation, or all within `ms`. Queries and requests take no virtual time. */
  async advance(ms = EVERY_MS): Promise<void> {
    for (let leftMs = ms; leftMs > 0; leftMs -= EVERY_MS) {
      await this.clock.advance(Math.min(leftMs, EVERY_MS));
      await this.#settle();
    }
  }

  async #settle(): Promise<void> {
    do {
      await Promise.allSettled(this.#replies.splice(0));
      await setImmediate();
      // Changes run in order, so one without an effect waits for those before it.
      for (const alerts of [...this.#running]) await alerts.removeSilence("none");
    } while (this.#replies.length > 0);
  }

  #send(url: string, init: RequestInit): Promise<Response> {
    this.requests.push({ url, at: this.clock.now(), body: JSON.parse(String(init.body)) });
    const reply = this.fetch(url, init);
    this.#replies.push(reply);
    return reply;
  }

  get cluster(): Facts["cluster"] {
    const { voting } = this;
    const nodes = NODE_IDS.map((id, index) =>
      clusterNode(id, index < voting ? {} : { voting: false, ...this.missingNode }),
    );
    return clusterOf({ nodes, voting, canLose: voting - 3 });
  }

  #readFacts(): Facts {
    const { cluster, issues, incidents } = this;
    return { now: this.wallClock(), cluster, issues, areIssuesComplete: true, lockOf: () => undefined, incidents };
  }
}

function failWhile(isDown: () => boolean, store: Store): Store {
  const reach = (): Store => {
    if (isDown()) throw new Error("The database is down.");
    return store;
  };
  return Object.defineProperties(store.forCluster("main"), {
    database: { get: () => reach().database },
    write: { get: () => reach().write.bind(store) },
  });
}
