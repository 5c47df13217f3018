// The steps of advice about a holder: how to find its work, and what to do if that has ended, hangs or makes progress.

import {
  describeHolderSearch,
  expectsRenewal,
  formatDuration,
  hostOf,
  PURPOSES,
  summarizeHolder,
  TRACE_MS_MAX,
} from "@/lib/contract";
import { isRandomTokenLayout } from "@/lib/masters/layouts";
import { findRefusal, listActions } from "./actions";
import { type LockFacts, wasTraced } from "./facts";
import { findHolderState } from "./holder-state";
import { describeRemoval, escapeClientText, hasEnded, nameHolder, nameHost } from "./phrases";
import { type DestructiveStep, type HarmlessStep, type Step, toStep } from "./plan";

/** Up to this TTL, the lock of a holder that is stopped expires before a force-expire would help. */
const SHORT_TTL_MS = 60_000;
const JAVA_LAYOUT = /^(redisson|shedlock|spring)/;
/** The layouts whose label for a holder is its PID, usually with its host. */
const PROCESS_LAYOUT = /^(distributed-lock-net|phpredis-session|node-resque-scheduler|rq-scheduler)$/;
const JAVA_CLIENT = /lettuce|jedis|redisson/i;
/**
 * The step that stops a holder. The process may be a whole server, and a surviving child would work without the lock.
 */
const STOP = "stop the whole process with its children, which interrupts all its other work.";
const SKIPPED_RELEASE = "If its process still runs, its code skipped the release, as after a canceled request.";
const LOOK_AT_VALUE = "look at the key's value, which may name it.";
const TRACE_RENEWAL = "trace the lock to see who renews it (admin role)";
const NOT_FOUND = "Finding nothing does not prove that it has exited";

/** The command for a JVM's thread dump. It prefers jcmd, because jstack omits virtual threads. */
export const THREAD_DUMP = "`jcmd PID Thread.dump_to_file FILE` (before Java 21, `jstack PID`)";

/**
 * The operator's steps, in order, from finding the holder's work to freeing the lock. `facts.holder` is set only for a
 * known client of the engine, and `facts.connection` only if a trace found the holder's connection.
 */
export function listHolderSteps(facts: LockFacts): Step[] {
  const { holder, connection, purpose } = facts;
  const { firstStep } = PURPOSES[purpose];
  if (firstStep !== null && purpose === "shared") {
    // Removing a shared lock also takes it from its healthy holders. So removal is advised only for a key that merely
    // counts its holders, since a dead holder stays in that count.
    const isCount = facts.layout?.sharers === undefined && findRefusal(facts) === undefined;
    const work = "the oldest holder's work";
    const removal = isCount ? [describeRemoval(facts, hasEnded(work))] : [];
    return [toSearch(firstStep), ...removal, describeCancel(facts, work)];
  }
  // The process that took a unique lock has only queued the job.
  if (firstStep !== null && purpose === "unique")
    return [toSearch(firstStep), describeRemoval(facts, "the job is not queued, delayed, retrying or running")];
  if (firstStep !== null && holder === null && connection === undefined)
    return [toSearch(firstStep), ...listWorkSteps(facts)];
  if (summarizeHolder(findHolderState(facts), purpose) === "disconnected") {
    const owner = nameProcess(facts) ?? "your application";
    const look = `Look in the logs of ${owner} for the work that took the lock.`;
    const removal = describeWorkRemoval(facts);
    return ["text" in removal ? removal : { ...removal, look }, describeCancel(facts, nameWork(facts))];
  }
  const request: Step[] =
    listActions(facts).request_release.allowed && holder?.releaseRequestedMsAgo === null
      ? [
          {
            check: `${nameWork(facts)} ${facts.progress ? "hangs" : "makes no progress"}`,
            action: "request a release, which interrupts its job",
            buttons: ["request_release"],
          },
        ]
      : [];
  // The holder's process is a console, which must not be stopped.
  if (facts.isManual) return [{ text: "Ask the operator who acquired it in the console to release it." }, ...request];
  const search = request.length > 0 ? toSearch(`Find the process: ${nameHolder(facts)}.`) : describeSearch(facts);
  const threadDump = describeThreadDump(facts);
  return [search, ...(threadDump === "" ? [] : [toSearch(threadDump)]), ...request, ...listWorkSteps(facts)];
}

/**
 * The steps for work that has ended, and for work that still runs. Evidence changes their order, but never
 * leaves one out. A holder that renews more likely hangs, and if its TTL is short, the removal gets no button.
 */
export function listWorkSteps(facts: LockFacts): Step[] {
  const { purpose, hold } = facts;
  const work = nameWork(facts);
  const removal = describeWorkRemoval(facts);
  const cancel = describeCancel(facts, work);
  const state = summarizeHolder(findHolderState(facts), purpose);
  if ((state !== "renewing" && state !== "late") || hold.fullMs === null) return [removal, cancel];
  // `fullMs` is the lock's full TTL. It is shown in whole seconds, rounded up unless it is less than 50 ms above one.
  const ttl = formatDuration(1000 * Math.max(1, Math.ceil(Math.round(hold.fullMs / 100) / 10)));
  const timed = { ...cancel, note: `${cancel.note} The lock then frees itself within ${ttl}.` };
  if (hold.fullMs <= SHORT_TTL_MS || "text" in removal) return [timed, { ...removal, buttons: [] }];
  const brief = `If ${work} hangs, cancel it; only if ${hasEnded("it")}, ${removal.action}.`;
  return [timed, { ...removal, brief }];
}

export function describeWorkRemoval(facts: LockFacts): Step {
  return describeRemoval(facts, hasEnded(nameWork(facts)), SKIPPED_RELEASE);
}

function describeCancel({ purpose, progress }: LockFacts, work: string): DestructiveStep {
  return {
    look: progress ? "" : "While the work makes progress, wait.",
    check: `${work} hangs`,
    action: "cancel it, or end the child process that hangs",
    note: `As a last resort, ${PURPOSES[purpose].ifItHangs ?? STOP}`,
  };
}

/** A step that finds out what a later step's check asks. */
export function toSearch(step: string | HarmlessStep): HarmlessStep {
  return { ...toStep(step), brief: null };
}

function nameWork(facts: LockFacts): string {
  const name = nameProcess(facts);
  if (name !== null) return `the work of ${name}`;
  // The locks of one connection share an issue, and one check.
  return facts.connection === undefined ? "the work that took this lock" : "the holder's work";
}

function nameProcess(facts: LockFacts): string | null {
  if (facts.holder !== null) return nameHolder(facts);
  const host = facts.connection && facts.showsAddresses ? `the process on ${nameHost(facts)}` : null;
  return findStatedHolder(facts) ?? host;
}

/**
 * The process that the lock's value names, or the library's key beside it. Null in an issue's advice, which may be
 * about the locks of several processes.
 */
export function findStatedHolder({
  showsAddresses,
  certainty,
  neighbor,
  holderName,
  layout,
}: LockFacts): string | null {
  if (!showsAddresses || certainty !== "confirmed") return null;
  const name = neighbor?.holder ?? (PROCESS_LAYOUT.test(layout?.id ?? "") ? layout?.holderLabel : holderName);
  return name ? escapeClientText(name) : null;
}

export function describeSearch(facts: LockFacts): HarmlessStep {
  return toSearch(chooseSearch(facts));
}

/**
 * How to find the holder's process, from the first source that is available: its client's PID, a comparison of several
 * traced holders, its connection, one traced address, the process that the lock names, and last the key's value, a new
 * trace or the logs. Commands take only numbers, so no text that a client chose reaches a shell.
 */
function chooseSearch(facts: LockFacts): string | HarmlessStep {
  const { holder, trace, connection } = facts;
  if (holder !== null) {
    // BusyBox's ps cannot select a PID.
    const command = `ps -A -o pid,args | grep '^ *${holder.client.pid} '`;
    const text = `Find the process, ${nameHolder(facts)}. On its host, or inside its container: \`${command}\`. ${NOT_FOUND}: check its logs too.`;
    return { text, command };
  }
  const holders = trace?.clients?.filter(({ role }) => role === "holder") ?? [];
  const comparison = holders.length > 1 && facts.showsAddresses && describeHolderSearch(holders);
  if (comparison) return comparison;
  // The port of a closed connection may belong to another process by now.
  if (connection !== undefined)
    return describeSearchByPort(facts, nameHost(facts), connection.closedAt === null ? connection.address : "");
  const traced = holders[0]?.address;
  if (traced !== undefined)
    return describeSearchByPort(facts, facts.showsAddresses ? hostOf(traced) : nameHost(facts), traced);
  const mayTrace = trace?.clients !== null && !wasTraced(facts) && mayRenewSoon(facts);
  const buttons = mayTrace ? (["find_holder"] as const) : [];
  const name = findStatedHolder(facts);
  if (name !== null) {
    const fallback = mayTrace ? TRACE_RENEWAL : "check its logs too";
    return { text: `Find the process: the lock names ${name}. ${NOT_FOUND}: ${fallback}.`, buttons };
  }
  const inLogs = "search your logs for the lock or its job.";
  // `clients` is null if a trace has run, but is known only from the audit log, which stores no addresses.
  if (trace?.clients === null)
    return `Find the process by its address, if the last trace showed a holder. Otherwise ${inLogs}`;
  const search = mayTrace ? `${TRACE_RENEWAL}, or ${inLogs}` : inLogs;
  return mayNameHolder(facts)
    ? { text: `Find the process: ${LOOK_AT_VALUE} Otherwise ${search}`, buttons, needsValue: true }
    : { text: `Find the process: ${search}`, buttons };
}

/**
 * Whether the key's value may reveal more about the holder. A random token names nobody, and a layout's label already
 * shows what the value says.
 */
function mayNameHolder({ key, layout }: LockFacts): boolean {
  return key !== null && !key.clientTag && !layout?.holderLabel && !isRandomTokenLayout(layout?.id ?? "");
}

function describeSearchByPort({ showsAddresses }: LockFacts, host: string, address: string): string | HarmlessStep {
  const sourcePort = address.match(/:(\d+)$/)?.[1];
  if (sourcePort === undefined) return `Find the process on ${host}: search its logs for the lock.`;
  if (!showsAddresses) return "Find the process. The lock's page shows operators its host and the command.";
  // The server's port is left out, since the console may reach it through a tunnel. Alpine has only netstat.
  const command = `ss -tnp 'sport = :${sourcePort}' || netstat -tnp | awk '$4~/:${sourcePort}$/'`;
  const text = `Find the process. On ${host}: \`${command}\`. ${NOT_FOUND}: behind a proxy or NAT, search the logs for the lock instead.`;
  return { text, command };
}

/**
 * Whether a trace has a chance to see a renewal. It has none if no client holds the lock, the key has no TTL, or its
 * renewals have stopped. It has one if a renewal is expected and is not late. Otherwise it has one until the console
 * has waited in vain for as long as the longest trace: since the renewal became late, or else since the key was
 * possibly retaken or first seen.
 */
export function mayRenewSoon(facts: LockFacts): boolean {
  const { hold, now, verdict } = facts;
  const state = findHolderState(facts);
  if (state === null || verdict.noExpiry || state.renewal === "stopped") return false;
  if (expectsRenewal(state) && state.renewal !== "late") return true;
  return now - (hold.rhythm?.lateAt ?? hold.maybeRetakenAt ?? hold.firstSeenAt ?? now) < TRACE_MS_MAX;
}

/** The step for finding a Java holder's thread, since only one of a JVM's threads holds the lock. Empty for others. */
export function describeThreadDump({ layout, connection, showsAddresses }: LockFacts): string {
  if (!JAVA_LAYOUT.test(layout?.id ?? "") && !(showsAddresses && JAVA_CLIENT.test(connection?.library ?? "")))
    return "";
  const thread = layout?.id.startsWith("redisson-") && layout.holderProcess ? ` (${layout.holderLabel})` : "";
  return `Look at its thread${thread} a few times with ${THREAD_DUMP}. Judge its progress by its logs: a working thread can keep one stack. If the thread is missing, it has ended without unlock(), or the code is asynchronous: only code that calls lockAsync() or a reactive API can still be working.`;
}
