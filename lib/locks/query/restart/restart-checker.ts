import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  capitalize,
  type DependentLock,
  lockIdsOf,
  maySeeLock,
  type Reader,
  type RestartCheck,
  type RestartChecks,
} from "@/lib/contract";
import { sleep, waitAtMost } from "@/lib/engine/core";
import type { Scheduler } from "../../common/scheduler";
import type { LockStore } from "../../diagnose/lock-store";
import type { LockRow } from "../../diagnose/rows/row";
import { earliestEnd } from "../../observe/mirror/key-state";
import type { Row } from "../../observe/mirror/key-table";
import type { Mirror } from "../../observe/mirror/mirror";
import type { NodeWatch } from "../../observe/mirror/watch";
import type { Sources } from "../../observe/sources";
import type { Freshness } from "../freshness";
import {
  findNeededKey,
  hasSameHolder,
  isEvenOnAllNodes,
  mayBeHeld,
  type NeededKey,
  type RestartScope,
} from "./dependence";
import { awaitsReplicaSync, divideNodes, judgeRestart, type RestartFacts } from "./judge-restart";

const PROBE_MS_MAX = 4000;
/** How long a check waits for a scan, or for the replicas' offsets. A direct command scans at full speed. */
const WAIT_MS_MAX = 5000;
const DIRECT_SCAN_MS_MAX = 60_000;
const WAIT_STEP_MS = 250;
/** An acquire, renewal or release has reached all nodes after this time, plus its round trips. */
const SECOND_READING_MS = 100;
const READ_KEYS_MAX = 200;
const LISTED_MAX = 10;

interface CheckerSetup {
  readonly options: Pick<Sources, "clock" | "masters" | "isCliCommand">;
  readonly mirror: Mirror;
  readonly store: LockStore;
  readonly scheduler: Scheduler;
  readonly freshness: Freshness;
  readonly servers: { refresh(): Promise<void> };
}

export interface RestartQuestion {
  /** Left out: every node. */
  readonly node?: string | undefined;
  readonly keepsData: boolean;
  readonly reader: Reader;
  readonly hasRules: boolean;
  readCluster(): Cluster;
}

/** A lock that seemed to depend on the server at its first reading. */
interface Suspect {
  readonly row: LockRow;
  readonly needed: NeededKey;
}

type Dependents = Pick<RestartFacts, "lockCount" | "locks" | "briefCount" | "isUnrestored">;

/** Takes the readings for `judgeRestart`. A `yes` rests only on what was read after the check began. */
export class RestartChecker {
  readonly #setup: CheckerSetup;
  #hasChecked = false;

  constructor(setup: CheckerSetup) {
    this.#setup = setup;
  }

  async check(question: RestartQuestion): Promise<RestartChecks> {
    const { options, freshness } = this.#setup;
    freshness.noteRequest();
    // A direct command's first check includes the scan with which the command starts.
    const isFirstScan = options.isCliCommand === true && !this.#hasChecked;
    const since = (isFirstScan ? freshness.context().startedAt : undefined) ?? options.clock.now();
    this.#hasChecked = true;
    let checks = await this.#checkOnce(question, since);
    const open = checks.filter(({ answer }) => answer === "unknown").map(({ node }) => node);
    if (await (question.keepsData ? this.#awaitReplicas(open, question) : this.#awaitScans(open, since)))
      checks = await this.#checkOnce(question, since);
    const cluster = question.readCluster();
    return { readAt: cluster.readAt, n: assessAvailability(cluster).n, nodes: checks };
  }

  async #checkOnce(question: RestartQuestion, since: number): Promise<RestartCheck[]> {
    const { options, mirror, servers } = this.#setup;
    const { keepsData, reader } = question;
    const probed = new Set<string>();
    const probes = options.masters
      .filter((master) => master.status().state !== "down")
      .map((master) => master.probe().then(() => probed.add(master.id)));
    const readings = Promise.all([...probes, servers.refresh(), keepsData || mirror.freshen()]);
    await waitAtMost(options.clock, PROBE_MS_MAX, readings);
    const cluster = question.readCluster();
    const asked = cluster.nodes
      .filter(({ id }) => id === (question.node ?? id))
      .map((node) => {
        const scope = divideNodes(cluster, node);
        const readsKeys = !keepsData && scope.restarted.length > 0;
        // What was unread before the locks are listed may be missing from them, even if it is read a moment later.
        return { node, scope, readsKeys, unread: readsKeys ? this.#listUnread(scope, since) : [] };
      });
    const suspects = await this.#listSuspects(asked.flatMap(({ scope, readsKeys }) => (readsKeys ? scope : [])));
    const checks = asked.map(async ({ node, scope, readsKeys, unread }) => {
      const dependents = await this.#findDependents(scope, suspects.get(scope) ?? [], reader);
      if (readsKeys && unread.length === 0) unread.push(...this.#listUnread(scope, since));
      if (readsKeys && !question.hasRules) unread.push("The rules, which say what is a lock, were not loaded.");
      const late = cluster.nodes.filter(({ id, state }) => state !== "down" && !probed.has(id));
      if (unread.length === 0) unread.push(...late.map(({ id }) => `${id} did not answer in time.`));
      const outOfScope = readsKeys ? this.#listOutOfScope(node) : [];
      return judgeRestart({ cluster, node, keepsData, unread, outOfScope, ...dependents });
    });
    return Promise.all(checks);
  }

  /** All keys of the restarted server must have been read. On the others, the known locks are enough. */
  #listUnread({ restarted, others }: RestartScope, since: number): string[] {
    return this.#setup.mirror.watches.flatMap((watch) => {
      const { node, state, reason, mode, discovery } = watch.scan;
      const isRestarted = restarted.includes(node);
      // Another node that is silent leaves no doubt, since `findNeededKey` counts none of its keys.
      if (!isRestarted && (!others.includes(node) || watch.column.isSilent)) return [];
      if (watch.column.isSilent) return `${node} was not read${reason === null ? "" : `: ${reason}`}.`;
      if (!isRestarted) return (watch.followedUntil ?? -1) >= since ? [] : `${node} was not read in time.`;
      if (state !== "complete") return `Not all keys of ${node} were read${reason === null ? "" : `: ${reason}`}.`;
      if (isReadSince(watch, since)) return [];
      if (this.#setup.options.isCliCommand || (mode === "tracking" && discovery === undefined))
        return `Not all keys of ${node} were read in time.`;
      return `Only a slow scan finds new locks on ${node}. The command can-restart without --url reads every key.`;
    });
  }

  #listOutOfScope({ mirror: { reason } }: ClusterNode): string[] {
    const { all } = this.#setup.mirror.patterns;
    return [
      ...(reason === null ? [] : [`${capitalize(reason)}. Those keys were not checked.`]),
      ...(all.includes("*") ? [] : ["Keys outside the configured key patterns were not checked."]),
    ];
  }

  /** Reads enough of the suspects again to fill the list. The rest count as they are. */
  async #findDependents(scope: RestartScope, suspects: Suspect[], reader: Reader): Promise<Dependents> {
    const { options, mirror, store, freshness } = this.#setup;
    const roundTripMs = Math.max(...options.masters.map((master) => master.status().roundTripMs ?? 0));
    if (suspects.length > 0) await sleep(options.clock, SECOND_READING_MS + 2 * roundTripMs);
    const locks: DependentLock[] = [];
    let lockCount = 0;
    let briefCount = 0;
    let isUnrestored = false;
    for (let size = LISTED_MAX; suspects.length > 0 && lockCount < LISTED_MAX; size = READ_KEYS_MAX) {
      const batch = suspects.splice(0, size);
      const read = await mirror.readNow(batch.map(({ row }) => row.resource));
      const context = freshness.context();
      for (const first of batch) {
        const states = read.get(first.row.resource) ?? [];
        const isUnread = states.some(({ node, silent }) => silent !== null && first.needed.nodes.includes(node));
        const row = isUnread ? first.row : store.peek(first.row.resource, states, context);
        const needed = isUnread ? first.needed : row && findNeededKey(row.states, scope, context.now);
        if (!row || !needed || !hasSameHolder(first.needed.key, needed.key)) {
          const wasAlone = first.row.verdict === "held" && first.needed.nodes.length === 1;
          briefCount += Number(wasAlone && (row?.votes ?? 0) <= 1);
        } else if (isUnread || mayBeHeld(row, needed.key, scope.quorum)) {
          lockCount += 1;
          isUnrestored ||= row.lostVotes?.isRenewedSince === true;
          if (maySeeLock(reader, row)) locks.push(describeDependent({ row, needed }, context.now));
        }
      }
    }
    const measureMs = ({ remainingMs }: DependentLock): number => remainingMs ?? Number.MAX_SAFE_INTEGER;
    locks.sort((a, b) => measureMs(b) - measureMs(a));
    return { lockCount: lockCount + suspects.length, locks: locks.slice(0, LISTED_MAX), briefCount, isUnrestored };
  }

  /** It goes through the mirror and not the list, which lacks the locks that still wait for their assessment. */
  async #listSuspects(scopes: readonly RestartScope[]): Promise<ReadonlyMap<RestartScope, Suspect[]>> {
    const { mirror, store, scheduler, freshness } = this.#setup;
    const suspects = new Map(scopes.map((scope): [RestartScope, Suspect[]] => [scope, []]));
    if (scopes.length === 0) return suspects;
    const context = freshness.context();
    const hasSpareNode = scopes.every(({ others, quorum }) => others.length >= quorum);
    const isSafe = ({ resource, seen }: Row): boolean =>
      hasSpareNode && isEvenOnAllNodes(seen) && mirror.columns.every((column) => column.findSilence(resource) === null);
    const visit = (resource: string): void => {
      const states = mirror.columns.map((column) => column.stateOf(resource, null));
      const row = store.peek(resource, states, context);
      if (row === null) return;
      // A key that has run out since it was read may have been renewed.
      const isOutdated = states.some(({ key }) => key !== null && earliestEnd(key) <= context.now);
      for (const [scope, found] of suspects) {
        const needed = findNeededKey(row.states, scope, context.now);
        if (needed && (isOutdated || mayBeHeld(row, needed.key, scope.quorum))) found.push({ row, needed });
      }
    };
    const skipped: string[] = [];
    await scheduler.forEach("background", mirror.table.listRows(), (row) => {
      if (isSafe(row)) return;
      if (mirror.needsReading(row.resource)) skipped.push(row.resource);
      else visit(row.resource);
    });
    while (skipped.length > 0) {
      const batch = skipped.splice(0, READ_KEYS_MAX);
      await mirror.reread(batch);
      batch.forEach(visit);
    }
    return suspects;
  }

  /** Waits for scans that began after `since`, and for the polls of the other nodes. @returns whether it waited */
  async #awaitScans(nodes: readonly string[], since: number): Promise<boolean> {
    const { options, mirror } = this.#setup;
    if (nodes.length === 0) return false;
    const isChecked = ({ column }: NodeWatch): boolean => nodes.includes(column.master.id);
    const isBehind = (watch: NodeWatch): boolean =>
      !watch.column.isSilent && (isChecked(watch) ? !isReadSince(watch, since) : (watch.followedUntil ?? -1) < since);
    // A console keeps its scans within their budget, so it does not wait for one that is known to be slow.
    const awaited = mirror.watches.filter(
      (watch) => isBehind(watch) && (options.isCliCommand || !isChecked(watch) || !watch.scan.discovery),
    );
    for (const watch of awaited)
      if (options.isCliCommand && isChecked(watch) && watch.column.scan.state === "complete") watch.readAllAgain();
    await this.#waitWhile(options.isCliCommand ? DIRECT_SCAN_MS_MAX : WAIT_MS_MAX, async () => {
      await mirror.freshen();
      return awaited.some(isBehind);
    });
    return awaited.length > 0;
  }

  /** A replica is in sync only once it has been watched for two seconds. @returns whether it waited */
  async #awaitReplicas(nodes: readonly string[], { readCluster }: RestartQuestion): Promise<boolean> {
    const isOpen = (): boolean =>
      readCluster().nodes.some((node) => nodes.includes(node.id) && awaitsReplicaSync(node));
    if (!isOpen()) return false;
    await this.#waitWhile(WAIT_MS_MAX, () => this.#setup.servers.refresh().then(isOpen));
    return true;
  }

  async #waitWhile(limitMs: number, isOpen: () => Promise<boolean>): Promise<void> {
    const { clock } = this.#setup.options;
    const deadline = clock.now() + limitMs;
    while (clock.now() < deadline && (await isOpen())) await sleep(clock, WAIT_STEP_MS);
  }
}

function describeDependent({ row: { resource, certainty }, needed }: Suspect, now: number): DependentLock {
  const leftMs = Math.max(0, Math.round(earliestEnd(needed.key) - now));
  return {
    ...lockIdsOf(resource),
    resource,
    isPossible: certainty === "possible",
    nodes: needed.nodes,
    keysLeft: needed.keysLeft,
    remainingMs: Number.isFinite(leftMs) ? leftMs : null,
  };
}

/** Whether every key of a node has been read since that time. A sample of a large server's values is not enough. */
function isReadSince(watch: NodeWatch, since: number): boolean {
  return watch.readUntil() >= since && !watch.column.isSampled;
}
