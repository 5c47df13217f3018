import { once } from "node:events";
import { assessAvailability, type Cluster, isLockedOut, isUnanswered } from "@/lib/contract";
import { type Clocks, repeat } from "@/lib/engine/core";
import {
  BUCKET_MS,
  findLargeAuditLog,
  HistorySpool,
  LearnedSync,
  MeasurementRecorder,
  PossibleHolderWriter,
  PROBLEM_LOCKS_MAX,
  RetentionClock,
  trimHistory,
  trimStore,
} from "@/lib/history";
import type { ClusterRuntime } from "./cluster";
import { limitHeapGrowth } from "./heap-growth";
import { type OpenRecord, storePlaceOf } from "./record";
import { log } from "./telemetry/log";

/** Changes of several nodes within this time are written together, milliseconds. */
const SETTLE_MS = 500;
const SLOW_WRITE_MS = 1000;
/** Holds are collected at this interval, and written with every fifth collection. */
const COLLECT_EVERY_MS = 1000;
const COLLECTIONS_PER_WRITE = 5;
const TRIM_EVERY_MS = 60 * 60 * 1000;
const MEGABYTE = 1024 * 1024;

interface MeasuringParts
  extends Clocks,
    Pick<OpenRecord, "isClusterRemoved">,
    Pick<ClusterRuntime, "store" | "inventory" | "incidents" | "recorder" | "config"> {
  readonly cluster: ClusterRuntime["status"];
  /** Called after each trim under the default size limit; with undefined if the audit log fits. */
  readonly onAuditLogSize?: (large: Cluster["largeAuditLog"]) => void;
  /** @returns unsubscribes */
  readonly onClusterChange: (listener: () => void) => () => void;
}

/** Each method resolves when its write has ended. */
export interface Measuring {
  /** Measures and writes now, without waiting for the next interval. */
  flush(): Promise<void>;
  stop(): Promise<void>;
}

/**
 * Writes how the cluster and its locks are, in each bucket of time and after each change of a node, and deletes what is too old.
 *
 * Measuring never waits for the database. A failed write is logged once, and retried on recovery and with each measurement.
 */
export function startMeasuring(parts: MeasuringParts): Measuring {
  const { clock, wallClock } = parts;
  const measurements = new MeasurementRecorder(parts.store);
  const learned = new LearnedSync(parts.store, parts.inventory.record, clock.now());
  const possibleHolders = new PossibleHolderWriter(parts.store, (max) =>
    parts.inventory.record.listPossibleHolders(max),
  );
  const spool = new HistorySpool(parts.store, parts.config.recordId ?? parts.config.id, {
    dataDir: parts.config.dataDir,
    place: storePlaceOf(parts.config),
    warn: (message) => log("warn", message),
  });
  const savePending = (): Promise<void> => spool.save(measurements.pending, parts.recorder.pending);
  /** Saves the pending rows to the data folder if a write fails or hangs. */
  const saveUnlessWritten = async (write: Promise<void>): Promise<void> => {
    const cancelSave = clock.schedule(SLOW_WRITE_MS, savePending, true);
    const hasFailed = await write.then(
      () => isFailing,
      () => true,
    );
    cancelSave();
    if (hasFailed) await savePending();
  };
  const retention = new RetentionClock(parts);
  let isPauseNoted = false;
  const notePause = async (): Promise<void> => {
    if (!isPauseNoted) await retention.notePause(parts.store);
    isPauseNoted = true;
  };
  let [writing, isFailing] = [Promise.resolve(), false];
  const attempt = (work: () => Promise<void>): void => {
    writing = writing.then(work).then(
      () => {
        isFailing = false;
      },
      (error: unknown) => {
        if (!isFailing) log("warn", "History cannot be written. It is buffered until the database is back.", {}, error);
        isFailing = true;
      },
    );
  };
  let isFlushQueued = false;
  const flush = (): void => {
    if (isFlushQueued) return;
    isFlushQueued = true;
    attempt(async () => {
      isFlushQueued = false;
      await notePause();
      await measurements.flush();
      await parts.recorder.flush();
      await spool.flush();
      await learned.sync(clock.now());
      await possibleHolders.write(wallClock());
    });
  };
  const collectEvents = (): void => {
    measurements.addIncidents(parts.incidents.list());
    measurements.addServerEvents(parts.inventory.serverEvents.list());
  };
  const write = (): void => {
    collectEvents();
    flush();
    void saveUnlessWritten(writing);
  };
  let gapNotedFrom: number | undefined;
  const measure = (): void => {
    const from = parts.inventory.eventLoopDelay.gap?.from;
    if (from !== undefined && from !== gapNotedFrom)
      measurements.interrupt(Math.round(wallClock() - (clock.now() - from)));
    gapNotedFrom = from;
    try {
      // A console that cannot log in observes nothing, so the history gets a gap and not an outage.
      if (isLockedOut(parts.cluster())) measurements.interrupt(wallClock());
      else measurements.observe(measurementOf(parts));
    } catch (error) {
      log("error", "A measurement for the history failed.", {}, error);
    }
    write();
  };
  const stopping = new AbortController();
  const stopped = once(stopping.signal, "abort");
  /** A stop ends the trim after its current transaction, so that the last holds are written in time. */
  const trim = () =>
    attempt(async () => {
      await notePause();
      const store = parts.store.withSignal(stopping.signal);
      await Promise.race([stopped, trimmed({ ...parts, store }, retention.measureLead())]);
    });

  const settling = new Map<() => void, () => void>();
  const runSoon = (work: () => void): void => {
    if (settling.has(work)) return;
    const cancel = clock.schedule(SETTLE_MS, () => {
      settling.delete(work);
      work();
    });
    settling.set(work, cancel);
  };
  const measureSoon = (): void => runSoon(measure);
  /** A command can learn of a loss only from the database. */
  const writeLosses = (): void => {
    collectHolds();
    write();
  };
  const unsubscribes = [
    parts.onClusterChange(measureSoon),
    parts.incidents.onIncident(measureSoon),
    parts.inventory.serverEvents.onLoss(() => runSoon(writeLosses)),
    parts.store.onAvailable(flush),
  ];
  let [collections, collectedAt] = [0, clock.now()];
  let isLimitLogged = false;
  const collectHolds = (isLast = false): void => {
    const changes = parts.inventory.record.takeHolds(isLast);
    for (const { hold, isNotable } of changes.stored) if (isNotable) measurements.addHold(hold);
    const gap = parts.inventory.eventLoopDelay.gap;
    const unobservedMs = gap === undefined ? 0 : Math.max(0, gap.until - Math.max(gap.from, collectedAt));
    const observedMs = Math.round(Math.min(BUCKET_MS, clock.now() - collectedAt - unobservedMs));
    if (gap?.from !== gapNotedFrom) measure();
    collectedAt = clock.now();
    const { nodes } = parts.inventory.progress.scan();
    const isPolled = nodes.some(({ mode, state }) => mode === "polling" && state === "complete");
    const limited = nodes.find(({ problem }) => problem === "limit");
    if (limited && !isLimitLogged) log("warn", `The list of locks is incomplete: ${limited.reason}.`);
    isLimitLogged ||= limited !== undefined;
    parts.recorder.add(changes, wallClock(), { observedMs, polledMs: isPolled ? observedMs : 0 });
    limitHeapGrowth();
    collections += 1;
    if (collections % COLLECTIONS_PER_WRITE === 0 && !isLast) write();
  };
  /** A run that waits for CPU time also stands for those that become due meanwhile. */
  const inTurn = (work: () => void): (() => Promise<void>) => {
    let isWaiting = false;
    return async () => {
      if (isWaiting) return;
      isWaiting = true;
      await parts.inventory.scheduler.waitForTurn("changes");
      isWaiting = false;
      if (!stopping.signal.aborted) work();
    };
  };
  const stopTimers = [
    repeat(clock, BUCKET_MS, inTurn(measure)),
    repeat(clock, COLLECT_EVERY_MS, inTurn(collectHolds)),
    repeat(clock, TRIM_EVERY_MS, trim),
  ];
  trim();
  measure();
  const stop = async (): Promise<void> => {
    stopping.abort();
    for (const unsubscribe of unsubscribes) unsubscribe();
    for (const cancel of settling.values()) cancel();
    for (const stopTimer of stopTimers) stopTimer();
    collectHolds(true);
    collectEvents();
    await saveUnlessWritten(measurements.end(wallClock()));
    attempt(() => parts.recorder.flush(true).then(() => learned.sync(clock.now(), true)));
    await saveUnlessWritten(writing);
  };
  return {
    flush() {
      collectHolds();
      measure();
      return writing;
    },
    stop,
  };
}

function measurementOf({ inventory, cluster, incidents, wallClock }: MeasuringParts) {
  const status = cluster();
  const { available: voting, n } = assessAvailability(status);
  const { resources, counters } = inventory.record.listProblems(PROBLEM_LOCKS_MAX);
  return {
    at: wallClock(),
    nodes: status.nodes.map((node) => ({
      node: node.id,
      state: node.isLoginRefused ? "login_refused" : isUnanswered(node) ? "unreachable" : node.condition,
    })),
    ...{ voting, n, counts: counters.confirmedCounts, problems: counters.problems },
    periods: inventory.record.takeIssuePeriods(resources),
    doubleHolders: incidents.list(),
  };
}

interface TrimParts extends Pick<MeasuringParts, "store" | "wallClock" | "isClusterRemoved" | "onAuditLogSize"> {
  readonly config: Pick<MeasuringParts["config"], "retentionMs" | "storeMaxMb" | "isStoreLimitSet">;
}

/** Applies the retention period and the size limit. */
export async function trimmed(
  { store, config, wallClock, isClusterRemoved, onAuditLogSize }: TrimParts,
  clockLeadMs: number,
): Promise<void> {
  const { storeMaxMb } = config;
  const retentionMs = config.retentionMs + clockLeadMs;
  const maxBytes = storeMaxMb === null ? null : storeMaxMb * MEGABYTE;
  await trimHistory(store, wallClock() - retentionMs);
  const sparesAudit = !config.isStoreLimitSet;
  const deleted = await trimStore(store, wallClock(), { retentionMs, maxBytes, sparesAudit }, isClusterRemoved);
  if (deleted > 0)
    log("warn", `The database exceeded REDLOCK_STORE_MAX_MB, so the oldest ${deleted} audit log entries were deleted.`);
  if (!sparesAudit || maxBytes === null) return;
  const bytes = await findLargeAuditLog(store, maxBytes);
  const large =
    bytes === null
      ? undefined
      : {
          message: `The audit log takes ${Math.ceil(bytes / MEGABYTE)} MB, more than the database's default size limit of ${storeMaxMb} MB. No entries are deleted. Check the free disk space, or set REDLOCK_STORE_MAX_MB to a limit that includes the audit log.`,
        };
  if (large) log("warn", large.message);
  onAuditLogSize?.(large);
}
