import { hash, randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { basename, dirname, isAbsolute, sep } from "node:path";
import type { Activity, HoldReport, LockNode, WaitReport } from "@/lib/engine/core";
import { performance } from "../timers";
import type { IdentityHost } from "./host";
import { type Presence, type Presences, RECORD_MARGIN_MS, SHORT_TTL_MS_MAX } from "./presence";
import {
  type ClientInfo,
  type ClientReply,
  type ClientReport,
  type ClientRequest,
  ENTRIES_MAX,
  MESSAGE_LENGTH_MAX,
  PROTOCOL_VERSION,
  REASON_LENGTH_MAX,
  type ReleaseReply,
  type ReportedCall,
  type ServerList,
  TEXT_LENGTH_MAX,
} from "./protocol";

/** Handled requests are remembered, since each of the client's connections to a server delivers them. */
const HANDLED_MAX = 256;

/** The shares of a message for holds and for waits, and for each of the two short lists. */
const LONG_LIST_SHARE = 0.32;
const SHORT_LIST_SHARE = 0.16;
const SERVER_LISTS_SHARE = 0.02;

const PROCESS_SEED = randomUUID();

type LatestGrant = Pick<HoldReport, "resources">;

const latestGrants = new WeakMap<Activity, LatestGrant>();

const clients = new Map<string, WeakRef<ProcessClient>>();
const droppedClients = new FinalizationRegistry<string>((name) => {
  if (clients.get(name)?.deref() === undefined) clients.delete(name);
});

/** Kept from being collected: a successor with the same ID would shorten the record under their locks. */
const clientsWithLongLocks = new Set<ProcessClient>();

export function findPresences(node: LockNode & { readonly presences?: Presences | undefined }): Presences | undefined {
  return node.presences;
}

/** This process under one name. It replies for all engines of that name, and keeps none of them from being collected. */
export class ProcessClient {
  readonly info: ClientInfo;
  readonly presences = new Set<Presence>();
  readonly #engines = new Set<WeakRef<Activity>>();
  readonly #dropped = new FinalizationRegistry<WeakRef<Activity>>((engine) => this.#engines.delete(engine));
  readonly #handled = new Set<string>();
  /** By token, when the keys expire. Not taken from the engines' holds: a lock that was detached or left at `quit()` still needs the record. */
  readonly #longLocks = new Map<string, number>();

  static named(name: string = defaultName()): ProcessClient {
    return clients.get(name)?.deref() ?? new ProcessClient(name);
  }

  private constructor(name: string) {
    this.info = {
      id: hash("sha256", PROCESS_SEED + name, "hex").slice(0, 12),
      name: name.slice(0, TEXT_LENGTH_MAX),
      host: readHostname().slice(0, TEXT_LENGTH_MAX),
      pid: process.pid,
      startedAt: Math.round(performance.timeOrigin),
      version: PROTOCOL_VERSION,
    };
    clients.set(name, new WeakRef(this));
    droppedClients.register(this, name);
  }

  /** @param latest is kept current by the caller */
  add(activity: Activity, latest?: LatestGrant): void {
    if (latest !== undefined) latestGrants.set(activity, latest);
    const engine = new WeakRef(activity);
    this.#engines.add(engine);
    this.#dropped.register(activity, engine);
  }

  addLongLock(token: string, ttlMs: number): void {
    this.#longLocks.set(token, Math.max(performance.now() + ttlMs, this.#longLocks.get(token) ?? 0));
    clientsWithLongLocks.add(this);
  }

  /** Shortens the records if they lasted for this lock. */
  removeLongLock(token: string): void {
    if (this.#longLocks.size === 0 || !this.#longLocks.delete(token)) return;
    const ttlMsMax = this.findRecordTtlMax();
    for (const presence of this.presences) presence.shorten(ttlMsMax);
  }

  forgetExpiredLocks(): void {
    const now = performance.now();
    for (const [token, expiresAt] of this.#longLocks) if (expiresAt < now) this.#longLocks.delete(token);
    if (this.#longLocks.size === 0) clientsWithLongLocks.delete(this);
  }

  /** No lock of this client needs its record for longer. Short locks are not listed, so there may always be one. */
  findRecordTtlMax(): number {
    const now = performance.now();
    let ttlMs = SHORT_TTL_MS_MAX;
    for (const expiresAt of this.#longLocks.values()) ttlMs = Math.max(ttlMs, expiresAt - now);
    return Math.ceil(ttlMs) + RECORD_MARGIN_MS;
  }

  isHolding(host: IdentityHost): boolean {
    return this.#listEngines().some((engine) =>
      engine
        .holds()
        .some(({ nodes, intent }) => intent !== "expire" && nodes.some((node) => findPresences(node)?.host === host)),
    );
  }

  isOverrunning(host: IdentityHost): boolean {
    return this.#listEngines().some((engine) =>
      engine.overruns().some((nodes) => nodes.some((node) => findPresences(node)?.host === host)),
    );
  }

  /** @returns null when no reply is due */
  handle(request: ClientRequest, server: string): ClientReply | null {
    const delivery = `${request.id} ${server}`;
    if (this.#handled.has(delivery)) return null;
    const [oldest = ""] = this.#handled.add(delivery);
    if (this.#handled.size > HANDLED_MAX) this.#handled.delete(oldest);
    if (request.kind === "report") return this.#report(request.id, server, request.resource);
    if (request.kind === "release")
      return { kind: "release", id: request.id, client: this.info, outcome: this.#requestRelease(request, server) };
    for (const engine of this.#listEngines()) void engine.verify(request.fingerprint);
    return null;
  }

  #listEngines(): Activity[] {
    return [...this.#engines].flatMap((engine) => engine.deref() ?? []);
  }

  #requestRelease(
    { fingerprint, resource, reason }: Extract<ClientRequest, { kind: "release" }>,
    server: string,
  ): ReleaseReply["outcome"] {
    const outcomes = this.#listEngines().flatMap((engine) =>
      locate(engine.holds(), server, resource)
        .filter(({ call }) => call.fingerprint === fingerprint)
        .map(({ call }) =>
          engine.requestRelease(fingerprint, {
            reason: reason?.slice(0, REASON_LENGTH_MAX),
            resource: call.resources[0],
          }),
        ),
    );
    return outcomes.includes("requested") ? "requested" : (outcomes[0] ?? "not_held");
  }

  #report(id: string, server: string, resource: string | undefined): ClientReport {
    const engines = this.#listEngines();
    const holds = engines.flatMap((engine) => locate(engine.holds(), server, resource));
    const waits = engines.flatMap((engine) => locate(engine.waits(), server, resource));
    holds.sort((a, b) => b.call.heldMs - a.call.heldMs);
    waits.sort((a, b) => b.call.waitingMs - a.call.waitingMs);
    const presences = [...this.presences].filter(({ host }) => host.server() === server);
    const keyspaces = new Map(presences.map(({ host }) => [`${host.database} ${host.keyPrefix}`, host]));
    const lateReleases = presences
      .flatMap((presence) => presence.listLateReleases().map((call) => ({ call, host: presence.host })))
      .filter(({ call, host }) => hasKey(call, host, resource))
      .sort((a, b) => b.call.releasedMsAgo - a.call.releasedMsAgo);
    // Reversed twice, so that the newest are kept.
    const { losses, releases = [] } = Object.groupBy(
      truncate(lateReleases.reverse(), SHORT_LIST_SHARE, ({ call, host }) => ({
        ...describeCall(call, host),
        fingerprint: call.fingerprint,
        releasedMsAgo: call.releasedMsAgo,
        heldMs: call.heldMs,
        isLoss: call.isLoss,
      })).reverse(),
      ({ isLoss }) => (isLoss ? "losses" : "releases"),
    );
    return {
      kind: "report",
      id,
      client: this.info,
      keyspaces: truncate([...keyspaces.values()], SHORT_LIST_SHARE, ({ database, keyPrefix }) => ({
        database,
        keyPrefix,
      })),
      holds: truncate(holds, LONG_LIST_SHARE, ({ call, host }) => ({
        ...describeCall(call, host),
        fingerprint: call.fingerprint,
        heldMs: Math.round(call.heldMs),
        validMs: call.validMs,
        canRequestRelease: call.canRequestRelease,
        releaseRequestedMsAgo: call.releaseRequestedMsAgo && Math.round(call.releaseRequestedMsAgo),
        progress: call.progress,
        checks: call.checks,
      })),
      waits: truncate(waits, LONG_LIST_SHARE, ({ call, host }) => ({
        ...describeCall(call, host),
        waitingMs: Math.round(call.waitingMs),
        isFair: call.isFair,
      })),
      lateReleases: releases,
      losses,
      serverLists: truncate(listServers(engines, presences), SERVER_LISTS_SHARE, (list) => list),
      holdCount: holds.length,
      waitCount: waits.length,
    };
  }
}

/** The distinct lists of the engines that are announced by one of `presences`. */
function listServers(engines: readonly Activity[], presences: readonly Presence[]): ServerList[] {
  const lists = engines.flatMap((engine): ServerList[] => {
    const nodes = engine.nodes?.() ?? [];
    const hosts = nodes.flatMap((node) => findPresences(node)?.host ?? []);
    const own = presences.find(({ host }) => hosts.includes(host));
    const ids = hosts.flatMap((host) => host.runId?.()?.slice(0, TEXT_LENGTH_MAX) ?? []).sort();
    if (own === undefined) return [];
    const keys = latestGrants.get(engine)?.resources.map((name) => own.host.keyPrefix + name);
    const latest = keys?.find(({ length }) => length <= TEXT_LENGTH_MAX);
    return [{ database: own.host.database, count: nodes.length, ids, latest }];
  });
  return [...new Map(lists.map((list) => [`${list.database} ${list.count} ${list.ids}`, list])).values()];
}

/** Selects the calls that use `server` and, if given, `key`. Locks on other servers are not disclosed to this one. */
function locate<Call extends HoldReport | WaitReport>(
  calls: readonly Call[],
  server: string,
  key: string | undefined,
): { call: Call; host: IdentityHost }[] {
  return calls.flatMap((call) => {
    const host = call.nodes.map((node) => findPresences(node)?.host).find((one) => one?.server() === server);
    return host !== undefined && hasKey(call, host, key) ? [{ call, host }] : [];
  });
}

function hasKey({ resources }: Pick<HoldReport, "resources">, host: IdentityHost, key: string | undefined): boolean {
  return key === undefined || resources.some((name) => host.keyPrefix + name === key);
}

function describeCall(
  { resources, label, intent }: Pick<HoldReport, "resources" | "label" | "intent">,
  { database, keyPrefix }: IdentityHost,
): ReportedCall {
  return {
    database,
    resources: resources.map((name) => keyPrefix + name),
    label: label?.slice(0, TEXT_LENGTH_MAX) ?? null,
    intent,
  };
}

/** Keeps the entries that fit into a list's share of the message. */
function truncate<Item, Entry>(items: readonly Item[], share: number, describe: (item: Item) => Entry): Entry[] {
  let bytesLeft = MESSAGE_LENGTH_MAX * share;
  return items
    .slice(0, ENTRIES_MAX)
    .map(describe)
    .filter((entry) => {
      const bytes = Buffer.byteLength(JSON.stringify(entry)) + 1;
      if (bytes > bytesLeft) return false;
      bytesLeft -= bytes;
      return true;
    });
}

/** The script's file name, with its project folder if the name is generic. With `node -e`, argv[1] is an argument and may be a secret. */
function defaultName(): string {
  const [, script = ""] = process.argv;
  if (!isAbsolute(script)) return "node";
  const file = basename(script);
  if (!/^(index|main|server|app|cli)(\.|$)/.test(file)) return file;
  const folder = dirname(script)
    .split(sep)
    .findLast((name) => !/^(dist|build|out|src|lib|bin)$/.test(name));
  return folder ? `${folder}/${file}` : file;
}

function readHostname(): string {
  try {
    return hostname();
  } catch {
    return "unknown"; // Deno refuses it without `--allow-sys`.
  }
}
