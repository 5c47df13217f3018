// Finds which client holds or waits for each listed lock, and whether that client still responds. A *client* is a
// process that uses this project's engine. It stores a *record* on the nodes and subscribes to a channel, and is
// *absent* while no node shows that subscription. In a *roll call*, the console asks all clients for a *report* of
// their holds and waits. A token's *tag* names the client that acquired the lock, or took it over. A client's
// `baselines` are its keys as read after it became absent, kept to detect renewals.

import {
  append,
  escapeInvisible,
  type HolderClient,
  type LockHolding,
  setBounded,
  type WaitingClient,
} from "@/lib/contract";
import { type Clock, quorumOf, sleep } from "@/lib/engine/core";
import { type ClientCommand, type ClientReport, ENTRIES_MAX, type ReportedWait } from "@/lib/engine/redis";
import type { ClientCapability, Master } from "@/lib/masters";
import type { Failures } from "../../common/failures";
import { rotate } from "../../common/rotate";
import type { Scheduler } from "../../common/scheduler";
import { type ClientTag, isRenewed, type NodeKeyState } from "../mirror/key-state";
import type { Client, Presence } from "./client";
import type { ClientDirectory, HolderFacts, HoldReport } from "./directory";
import type { ListedLock, ListedLocks } from "./listed-locks";
import { Messenger, type SendResult } from "./messenger";
import { type ClientNode, ClientRecords } from "./records";

const POLL_EVERY_MS = 1000;
/** While there is nothing to report, clients are asked at this interval. They keep a late release for three times as long. */
const QUIET_ROLL_CALL_MS = 30_000;
/**
 * Clients are asked in every poll for this time after the last activity, since a holder may release just after its lock
 * has expired.
 */
const BUSY_FOR_MS = 10_000;
const PAUSE_MS_MIN = 200;
/** Checks whose result rarely changes run in one of this many polls. */
const SLOW_POLLS = 10;
/** After this time without a subscription, a client's record is no longer expected to change. */
const LONG_ABSENT_MS = 3000;
/** How long a one-shot command waits for a status. */
const DECIDE_MS_MAX = 4000;
/** The most locks that one poll reads. It also bounds `#lookups`. */
const LOCK_READS_MAX = 200;

/**
 * When more replies to a roll call than this are missing, they are probably just late. Clients that replied to the
 * previous roll call are then checked only in the next poll.
 */
const LATE_REPLIES_MAX = 50;

/** Reports of progress change a lock's row once in this time. */
const PROGRESS_PERIOD_MS = 5000;

const RUN_IDS_MAX = 1000;
/** The most lists of masters that are kept for one client. */
const SERVER_LISTS_MAX = 8;
const LATEST_LOCKS_MAX = 16;

const NO_WAITERS: readonly WaitingClient[] = [];

const REFUSALS: readonly (readonly [ClientCapability, effect: string, grant: string])[] = [
  ["records", "Client records cannot be listed", "+zrange +getrange ~redlock:{guard}:*"],
  ["subscribers", "Disconnected clients cannot be detected", "+pubsub|numsub"],
  [
    "messages",
    "Clients cannot be asked for their status, labels and waits",
    "+publish +subscribe &redlock:{guard}:handed:*",
  ],
];

interface RegistrySetup {
  readonly masters: readonly Master[];
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly failures: Failures;
  readonly wallClock: () => number;
  readonly locks: ListedLocks;
  /** Whether the key patterns allow showing this name. */
  isVisible(resource: string): boolean;
  readLocks(resources: readonly string[]): Promise<ReadonlyMap<string, readonly NodeKeyState[]>>;
  /** The holder or the waiters of a listed lock have changed. */
  onChange(resource: string): void;
  onReport(resource: string, fingerprint: string, report: HoldReport): void;
  /** Whether a client may still report a hold that has lost its keys. */
  expectsReports(): boolean;
}

/** Joins the engine's clients to the listed locks. One poll per second serves every reader. */
export class ClientRegistry implements ClientDirectory {
  readonly records: ClientRecords;
  readonly #setup: RegistrySetup;
  readonly #nodes: readonly ClientNode[];
  readonly #messenger: Messenger;
  #waiters = new Map<string, { readonly client: Client; readonly wait: ReportedWait }[]>();
  /** Locks that every poll checks: their rows are outdated, or they have changed during their holder's absence. */
  readonly #suspects = new Set<string>();
  /** Recent lookups of single locks, shared by all pages that show them. */
  readonly #lookups = new Map<string, { readonly at: number; readonly done: Promise<void> }>();
  /** Since when the connection to each node is unbroken. */
  readonly #connectedAt = new Map<string, number>();
  /**
   * Node IDs by run ID. Earlier run IDs stay, since a client may report one after its server has restarted or failed
   * over.
   */
  readonly #nodesByRunId = new Map<string, string>();
  #busyAt = Number.NEGATIVE_INFINITY;
  #contendedAt = Number.NEGATIVE_INFINITY;
  #rollCalledAt = Number.NEGATIVE_INFINITY;
  #polls = 0;
  #nextPrefixPoll = 0;
  #polling: Promise<void> | null = null;
  #isStopped = false;

  constructor(setup: RegistrySetup) {
    this.#setup = setup;
    this.#nodes = setup.masters.filter((master): master is ClientNode => master.clients !== undefined);
    this.records = new ClientRecords(this.#nodes, setup.wallClock);
    this.#messenger = new Messenger(this.#nodes, setup.clock, (...report) =>
      setup.failures.attempt("clients", () => this.#noteReport(...report)),
    );
    for (const node of this.#nodes) node.onChange(() => this.#noteConnection(node));
  }

  #noteConnection(node: ClientNode): void {
    const { runId } = node.status();
    if (runId !== null) setBounded(this.#nodesByRunId, runId, node.id, RUN_IDS_MAX);
    if (node.status().state === "down") this.#connectedAt.delete(node.id);
    else if (!this.#connectedAt.has(node.id)) this.#connectedAt.set(node.id, this.#setup.clock.now());
  }

  stop(): void {
    this.#isStopped = true;
    this.#messenger.stopListening();
  }

  /** Call it when a lock has changed. */
  noteLock({ resource, fingerprint, states }: ListedLock): void {
    if (this.#find(fingerprint, states)?.baselines.has(resource)) this.#suspects.add(resource);
  }

  findClient(fingerprint: string | null, states: readonly NodeKeyState[]): HolderClient | null {
    return this.#find(fingerprint, states)?.view ?? null;
  }

  findById(clientId: string): HolderClient | null {
    return this.records.clients.get(clientId)?.view ?? null;
  }

  /** The time since a client's last report; infinite without one. Its status can be older, as after a stall. */
  measureSilenceMs(clientId: string): number {
    return this.#setup.clock.now() - (this.records.clients.get(clientId)?.reportedAt ?? Number.NEGATIVE_INFINITY);
  }

  findHolder(fingerprint: string | null, states: readonly NodeKeyState[]): HolderFacts | null {
    const client = this.#find(fingerprint, states);
    if (client === undefined || fingerprint === null) return null;
    const hold = client.holds.get(fingerprint);
    const now = this.#setup.clock.now();
    const age = (msAgo: number | null = null): number | null =>
      hold === undefined || msAgo === null ? null : now - hold.reportedAt + msAgo;
    const toTime = (msAgo: number | null): number | null =>
      msAgo === null ? null : Math.max(0, Math.round(this.#setup.wallClock() - msAgo));
    const [heldMs, releaseRequestedMsAgo] = [age(hold?.heldMs), age(hold?.releaseRequestedMsAgo)];
    const tag = findTag(fingerprint, states);
    const holding: LockHolding = {
      label: hold?.label ?? null,
      acquiredAt: toTime(heldMs),
      intent: hold?.intent ?? (tag?.clientId === client.info.id ? tag.intent : null),
      canRequestRelease: hold?.canRequestRelease === true && client.view.status === "responsive",
      releaseRequestedAt: toTime(releaseRequestedMsAgo),
    };
    const statusForMs = now - (client.statusAt ?? now);
    const validUntil =
      hold?.validMs && client.view.status === "responsive" ? hold.reportedAt + hold.validMs : undefined;
    return {
      client: client.view,
      holding,
      statusForMs,
      heldMs,
      validUntil,
      progress: hold?.progress && {
        at: hold.reportedAt - hold.progress.msAgo,
        readAt: hold.reportedAt,
        longestGapMs: hold.progress.longestGapMs,
        note: hold.progress.note && escapeInvisible(hold.progress.note),
      },
      checks: hold?.checks && { at: hold.reportedAt - hold.checks.msAgo, count: hold.checks.count },
      releaseRequestedMsAgo,
      loss: client.findLoss(now),
    };
  }

  listWaiters(resource: string): readonly WaitingClient[] {
    if (this.#waiters.size === 0) return NO_WAITERS;
    const waiters = (this.#waiters.get(resource) ?? []).map(({ client, wait }) => {
      const { id, name, host, pid, status } = client.view;
      return { id, name, host, pid, status, label: wait.label, waitingMs: wait.waitingMs };
    });
    return waiters.sort((a, b) => b.waitingMs - a.waitingMs);
  }

  listAwaited(): Iterable<string> {
    return this.#waiters.keys();
  }

  /** The locks that clients report waiting for or holding. */
  listReported(): string[] {
    const held = [...this.records.clients.values()].flatMap(({ holds }) =>
      [...holds.values()].flatMap(({ resources }) => resources),
    );
    return [...this.#waiters.keys(), ...held];
  }

  summarizeActivity(resource: string, fingerprint: string | null, client: HolderClient | null): number {
    const hold = client === null ? undefined : this.records.clients.get(client.id)?.holds.get(fingerprint ?? "");
    const stage = hold === undefined ? 0 : hold.releaseRequestedMsAgo !== null ? 3 : hold.canRequestRelease ? 2 : 1;
    const period = hold?.progress ? Math.ceil((hold.reportedAt - hold.progress.msAgo) / PROGRESS_PERIOD_MS) : 0;
    return 2 ** 20 * Math.abs(period) + 4 * (this.#waiters.get(resource)?.length ?? 0) + stage;
  }

  /** Messages that say what the console cannot find out about clients, and which permissions it lacks. */
  listNotes(): string[] {
    const notes = REFUSALS.flatMap(([capability, effect, grant]) => {
      const nodes = this.#nodes
        .filter((node) => node.clients.isRefused(capability) && node.status().role !== "sentinel")
        .map(({ id }) => id);
      if (nodes.length === 0) return [];
      return `${effect} on ${nodes.join(", ")}: an ACL or proxy refuses it. The console's Redis user needs ${grant}.`;
    });
    const down = this.#nodes.filter((node) => node.status().state === "down").map(({ id }) => id);
    if (down.length > 0) notes.push(`Clients cannot be checked on nodes that are unavailable: ${down.join(", ")}.`);
    if (this.records.isTruncated) notes.push("There are more clients than the console tracks, so some may be missing.");
    return notes;
  }

  async send(clientId: string, command: ClientCommand): Promise<SendResult> {
    const result = await this.#messenger.send(clientId, command);
    const isRequested = command.kind === "release" && result.kind === "sent" && result.outcome === "requested";
    if (isRequested) await this.#messenger.send(clientId, { kind: "report", resource: command.resource });
    return result;
  }

  /** Looks up the holder of one lock, unless the last poll has confirmed it. */
  async identify(resource: string, fingerprint: string, states: readonly NodeKeyState[]): Promise<void> {
    const now = this.#setup.clock.now();
    const known = this.#find(fingerprint, states);
    const reportedAt = known?.holds.get(fingerprint)?.reportedAt ?? Number.NEGATIVE_INFINITY;
    if (now - reportedAt < 2 * POLL_EVERY_MS) return;
    const recent = this.#lookups.get(fingerprint + resource);
    if (recent !== undefined && now - recent.at < POLL_EVERY_MS) return recent.done;
    const done = this.records.lookUp(resource, findTag(fingerprint, states)?.clientId).then(async () => {
      const client = this.#find(fingerprint, states);
      const mayReply = client !== undefined && (client.isUndecided || client.view.status === "responsive");
      if (mayReply) await this.#messenger.send(client.info.id, { kind: "report", resource });
    });
    setBounded(this.#lookups, fingerprint + resource, { at: now, done }, LOCK_READS_MAX);
    return done;
  }

  /** Reads the client records that have appeared since the last poll, and reports the locks whose clients changed. */
  async catchUp(): Promise<void> {
    await this.records.readUnread();
    await this.#publish();
  }

  /** Reads which clients are registered on the nodes, without their records. */
  readIndexes(): Promise<void> {
    return this.records.readIndexes(this.#nodes);
  }

  /** Whether a client is known, or has a record that is still to be read. */
  get hasClients(): boolean {
    return this.records.clients.size > 0 || this.records.hasUnread;
  }

  /** Polls until the wanted clients have a status, or the time is up. A CLI command cannot check again later. */
  async decide(isWanted: (client: Client) => boolean): Promise<void> {
    const { clock } = this.#setup;
    const deadline = clock.now() + DECIDE_MS_MAX;
    // A poll under way may have begun before the locks were read.
    await this.#polling;
    while (!this.#isStopped && clock.now() < deadline) {
      await this.poll();
      if (![...this.records.clients.values()].some((client) => client.isUndecided && isWanted(client))) return;
      await sleep(clock, PAUSE_MS_MIN);
    }
  }

  /** Whether some client had begun a wait shortly before one of the latest reports, as callers of a busy lock do. */
  get isContended(): boolean {
    return this.#setup.clock.now() - this.#contendedAt < BUSY_FOR_MS;
  }

  /** Refreshes the waiters with a roll call, without the other checks of a poll. */
  async pollWaiters(): Promise<void> {
    if (this.#isStopped) return;
    await this.#messenger.callRoll();
    this.#indexWaiters();
  }

  poll(): Promise<void> {
    if (this.#nodes.length === 0 || this.#isStopped) return Promise.resolve();
    this.#polling ??= this.#poll().finally(() => {
      this.#polls += 1;
      this.#polling = null;
      // A poll that was under way at the stop may have subscribed again.
      if (this.#isStopped) this.#messenger.stopListening();
    });
    return this.#polling;
  }

  async #poll(): Promise<void> {
    const { records } = this;
    const startedAt = this.#setup.clock.now();
    const isThorough = this.#polls % SLOW_POLLS === 0;
    for (const node of this.#nodes) this.#noteConnection(node);
    for (const client of records.clients.values()) client.followWallClock(startedAt);
    // Through its async context, a lookup's promise keeps the whole HTTP request that started it.
    for (const [key, { at }] of this.#lookups) if (startedAt - at >= POLL_EVERY_MS) this.#lookups.delete(key);
    await records.readIndexes(this.#polls === 0 ? this.#nodes : rotate(this.#nodes, this.#polls, 1));
    await records.readUnread();
    if (this.#polls >= this.#nextPrefixPoll) await this.#findKeyPrefix();
    if ((records.clients.size === 0 && !this.#setup.expectsReports()) || this.#isStopped)
      this.#messenger.stopListening();
    else if (await this.#isRollCallDue(startedAt)) {
      const isAfterPause = startedAt - this.#rollCalledAt >= SLOW_POLLS * POLL_EVERY_MS;
      this.#rollCalledAt = startedAt;
      await this.#messenger.callRoll();
      await this.#checkLocks();
      await this.#checkSilent(startedAt, isThorough || isAfterPause);
      this.#indexWaiters();
      await this.#publish();
    }
  }

  /**
   * Whether to ask all clients for reports now. Without a lock, a waiter or a client in doubt, that would only wake
   * idle processes.
   */
  async #isRollCallDue(now: number): Promise<boolean> {
    const clients = [...this.records.clients.values()];
    const isOfInterest = ({ holds, waits, isUndecided, view, reportedAt }: Client): boolean =>
      isUndecided ||
      (view.status === "responsive" && (holds.size + waits.length > 0 || reportedAt < this.#rollCalledAt));
    // Without a quorum, clients wait for locks that nobody holds.
    const isTroubled = this.#nodes.filter((node) => node.status().isVoting).length < quorumOf(this.#nodes.length);
    if (this.#setup.locks.all.size > 0 || isTroubled || clients.some(isOfInterest) || this.#setup.expectsReports())
      this.#busyAt = now;
    if (now - this.#busyAt < BUSY_FOR_MS || now - this.#rollCalledAt >= QUIET_ROLL_CALL_MS - POLL_EVERY_MS / 2)
      return true;
    // Otherwise a roll call is due only if a client has left or returned. The nodes' subscriptions show that without a
    // message to any client.
    const ids = clients.map(({ info }) => info.id);
    const subscribed = await Promise.all(this.#nodes.map((node) => node.clients.findSubscribed(ids)));
    if (subscribed.every((found) => found === null)) return false;
    return clients.some(
      ({ info, absentSince }) => subscribed.some((found) => found?.has(info.id)) !== (absentSince === null),
    );
  }

  /**
   * Looks for the client of one unidentified lock, since key patterns can hide a client's key prefix from the scan. It
   * tries only one lock at a time, because most have random tokens that name no client.
   */
  async #findKeyPrefix(): Promise<void> {
    const { locks, clock } = this.#setup;
    const row = locks.takeUnidentified(clock.now(), ({ fingerprint, states }) => !this.#find(fingerprint, states));
    if (row?.fingerprint == null) return;
    await this.records.lookUp(row.resource, findTag(row.fingerprint, row.states)?.clientId);
    if (!this.#find(row.fingerprint, row.states)) this.#nextPrefixPoll = this.#polls + SLOW_POLLS;
  }

  /**
   * Finds out whether the locks of absent clients are still renewed. It reads the keys of up to `LOCK_READS_MAX` such
   * locks that lack a baseline. A renewal after the baseline shows that someone still holds the lock, and sets
   * `isRenewedWhileAbsent`.
   */
  async #checkLocks(): Promise<void> {
    const { locks } = this.#setup;
    for (const client of this.records.clients.values()) {
      if (client.absentSince === null || !client.hasLocks) client.baselines.clear();
      client.hasLocks = false;
      client.isRenewedWhileAbsent = false;
    }
    const unread = new Map<string, { readonly client: Client; readonly fingerprint: string }>();
    await this.#forEachRow((row) => {
      const { resource, fingerprint, states } = row;
      if (row.hasSameClients(this)) this.#suspects.delete(resource);
      else this.#suspects.add(resource);
      const client = this.#find(fingerprint, states);
      if (client === undefined || fingerprint === null) return;
      client.hasLocks = true;
      if (client.absentSince === null) return;
      const baseline = client.baselines.get(resource);
      if (baseline?.fingerprint !== fingerprint) {
        if (unread.size < LOCK_READS_MAX) unread.set(resource, { client, fingerprint });
      } else if (isRenewedSince(baseline.states, states, fingerprint)) {
        client.isRenewedWhileAbsent = true;
        this.#suspects.add(resource);
      }
    });
    await this.records.readUnread();
    if (unread.size === 0) return;
    // Read anew: the mirror may not have seen the client's own last renewal yet.
    const read = await this.#setup.readLocks([...unread.keys()]);
    for (const [resource, { client, fingerprint }] of unread)
      setBounded(client.baselines, resource, { fingerprint, states: read.get(resource) ?? [] }, locks.all.size);
  }

  /**
   * Decides the status of the clients that have not replied since `since`, the start of this poll. Each node is asked
   * which of them are subscribed, those get another request, and `Client.noteSilence` judges the results.
   *
   * @param isThorough also checks long-absent clients, which are otherwise checked only if they have locks
   */
  async #checkSilent(since: number, isThorough: boolean): Promise<void> {
    const { clock } = this.#setup;
    const isDue = ({ absentSince }: Client): boolean =>
      isThorough || absentSince === null || since - absentSince < LONG_ABSENT_MS;
    const unreported = [...this.records.clients.values()].filter(
      (client) => client.reportedAt < since && (client.hasLocks || isDue(client)),
    );
    // `silent` are the clients to check now. If very many replies are missing, they are probably on their way, and
    // asking again would delay them further. Clients that replied during the previous poll are then left out.
    const silent =
      unreported.length > LATE_REPLIES_MAX
        ? unreported.filter(({ reportedAt }) => reportedAt < since - POLL_EVERY_MS)
        : unreported;
    if (silent.length === 0) return;
    const ids = silent.map(({ info }) => info.id);
    const from = clock.now();
    const checks = await Promise.all(
      this.#nodes.map(async (node) => {
        const subscribed = await node.clients.findSubscribed(ids);
        const asked = await this.#messenger.ask(node, subscribed === null ? ids : [...subscribed]);
        return { node: node.id, status: node.status(), subscribed, asked };
      }),
    );
    const until = clock.now();
    const isAbsent = ({ info }: Client): boolean => !checks.some(({ subscribed }) => subscribed?.has(info.id));
    // The record of an absent client shows whether it closed its connections on purpose, or has expired.
    await this.records.reread(silent.filter((client) => isDue(client) && isAbsent(client)));
    for (const client of silent) {
      if (client.reportedAt >= since) continue;
      const { id } = client.info;
      const presence = checks.map(({ node, status, subscribed, asked }): Presence => {
        // Whether the node's answer covers all its subscribers. Otherwise a missing subscription is null (unknown).
        const isCounted =
          subscribed !== null && status.isCluster !== true && !status.shards?.some(({ problem }) => problem !== null);
        const isSubscribed = subscribed?.has(id) || (isCounted ? false : null);
        // In a Cluster, the member on which the client subscribed must be among those counted.
        const runId = status.memberRunIds?.find((one) => one === client.records.get(node)?.runId) ?? status.runId;
        const upForMs = Math.max(status.uptimeMs ?? 0, until - (this.#connectedAt.get(node) ?? until));
        return { node, runId, isSubscribed, isDown: status.state === "down", upForMs, wasAsked: asked.has(id) };
      });
      client.noteSilence(presence, from, until);
      // An absent client without locks loses its reported holds, and is forgotten once its records are gone too.
      if (client.absentSince === null || client.hasLocks) continue;
      client.holds.clear();
      if (client.records.size === 0) this.records.clients.delete(id);
    }
  }

  /**
   * Stores the holds and waits that a client reports, and passes its holds and late releases to `onReport`.
   *
   * @param isPartial the report answers a request about one lock, so it updates the known holds and waits instead of
   * replacing them
   * @param askedAt when the request was sent; undefined for a very late or unrequested report. That cannot be dated, so
   * only its losses are passed on.
   */
  #noteReport(report: ClientReport, { database }: ClientNode, isPartial: boolean, askedAt?: number): void {
    // Channels are shared by all databases of a server.
    const keyspace = report.keyspaces.find((one) => one.database === database);
    const client = keyspace
      ? this.records.add(report.client, keyspace.keyPrefix)
      : this.records.clients.get(report.client.id);
    if (!client) return;
    const reportedAt = this.#setup.clock.now();
    client.noteReport(reportedAt);
    const { id, name, host, pid } = client.view;
    const source = { client: { id, name, host, pid }, receivedAt: reportedAt };
    client.serverLists = report.serverLists
      .filter((list) => list.database === database && list.count >= Math.max(1, list.ids.length))
      .slice(0, SERVER_LISTS_MAX)
      .map((list) => ({ ...list, ids: list.ids.map((runId) => this.#nodesByRunId.get(runId) ?? runId).sort() }));
    for (const { latest } of client.serverLists)
      if (latest !== undefined) setBounded(client.latestLocks, latest, true, LATEST_LOCKS_MAX);
    const known = client.holds;
    // Only a complete list replaces the known holds. A higher `holdCount` means that the list was truncated.
    if (!isPartial && report.holdCount <= report.holds.length) client.holds = new Map();
    for (const hold of report.holds) {
      if (hold.database !== database) continue;
      const before = known.get(hold.fingerprint);
      const times = {
        reportedAt,
        firstReportedAt: before?.firstReportedAt ?? reportedAt,
        startedAt: Math.min(before?.startedAt ?? reportedAt, reportedAt - hold.heldMs),
        askedAt: askedAt ?? before?.askedAt ?? null,
      };
      setBounded(client.holds, hold.fingerprint, { ...escapeLabel(hold), ...times }, 2 * ENTRIES_MAX);
      if (askedAt === undefined) continue;
      for (const resource of hold.resources)
        this.#setup.onReport(resource, hold.fingerprint, {
          kind: "claim",
          ...source,
          at: askedAt,
          latestAt: reportedAt,
          startedAt: reportedAt - hold.heldMs,
        });
    }
    const { lateReleases, losses = [] } = report;
    for (const release of [...losses, ...lateReleases]) {
      const isLoss = losses.includes(release);
      if ((askedAt === undefined && !isLoss) || release.database !== database) continue;
      for (const resource of release.resources)
        this.#setup.onReport(resource, release.fingerprint, {
          kind: isLoss ? "loss" : "late_release",
          ...source,
          startedAt: reportedAt - release.releasedMsAgo - release.heldMs,
          at: (askedAt ?? reportedAt) - release.releasedMsAgo,
          latestAt: reportedAt - release.releasedMsAgo,
        });
    }
    if (isPartial) {
      // Its last full report may still have it waiting for the lock that it now holds.
      const held = new Set(report.waits.length === 0 ? report.holds.flatMap(({ resources }) => resources) : []);
      client.waits = client.waits.filter(({ resources }) => !resources.some((resource) => held.has(resource)));
      this.#indexWaiters();
      return;
    }
    if (report.waits.some(({ waitingMs }) => waitingMs < POLL_EVERY_MS)) this.#contendedAt = reportedAt;
    client.omittedWaits = Math.max(0, report.waitCount - report.waits.length);
    client.waits = report.waits
      .filter((wait) => wait.database === database)
      .map((wait) => ({
        ...escapeLabel(wait),
        resources: wait.resources.filter((resource) => this.#setup.isVisible(resource)),
      }));
  }

  #indexWaiters(): void {
    this.#waiters = new Map();
    for (const client of this.records.clients.values()) {
      for (const wait of client.waits) {
        for (const resource of wait.resources) append(this.#waiters, resource, { client, wait });
      }
    }
  }

  #publish(): Promise<void> {
    return this.#forEachRow((row) => {
      if (row.hasSameClients(this)) return;
      this.#suspects.add(row.resource);
      this.#setup.onChange(row.resource);
    });
  }

  /** Visits the locks that clients report or whose clients have changed, and some others of each client in turn. */
  #forEachRow(visit: (row: ListedLock) => void): Promise<void> {
    const { locks, scheduler } = this.#setup;
    const selected = locks.selectToCompare(this, this.records.hasNewClient, this.#polls);
    this.records.hasNewClient = false;
    const names = new Set([...this.#suspects, ...this.listReported()]);
    for (const { resource } of selected) names.add(resource);
    return scheduler.forEach("background", names, (resource) => {
      const row = locks.find(resource);
      if (row === undefined) this.#suspects.delete(resource);
      else visit(row);
    });
  }

  #find(fingerprint: string | null, states: readonly NodeKeyState[]): Client | undefined {
    const { clients } = this.records;
    if (fingerprint === null || clients.size === 0) return undefined;
    return clients.get(findTag(fingerprint, states)?.clientId ?? "");
  }
}

function findTag(fingerprint: string | null, states: readonly NodeKeyState[]): ClientTag | null {
  for (const { key } of states) if (key !== null && key.fingerprint === fingerprint) return key.clientTag ?? null;
  return null;
}

function isRenewedSince(before: readonly NodeKeyState[], after: readonly NodeKeyState[], fingerprint: string): boolean {
  return before.some(({ key, silent }, index) => {
    const later = after[index]?.key;
    if (silent !== null || key?.fingerprint !== fingerprint || later?.fingerprint !== fingerprint) return false;
    return later.sentAt > key.sentAt && isRenewed(key, later);
  });
}

function escapeLabel<Call extends { readonly label: string | null }>(call: Call): Call {
  return { ...call, label: call.label && escapeInvisible(call.label) };
}
