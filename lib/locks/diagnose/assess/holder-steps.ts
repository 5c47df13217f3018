// The steps of advice about a holder: how to find it, then remove its lock if it is gone, or stop it if it hangs.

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
import { describeRemoval, escapeClientText, nameHolder, nameHost, processExited, type Step } from "./phrases";

/** Above this TTL, the advice adds a force-expire after the holder is stopped, since the expiry would take too long. */
const SHORT_TTL_MS = 60_000;
const JAVA_LAYOUT = /^(redisson|shedlock|spring)/;
/** The layouts whose label for a holder is its host and PID. */
const PROCESS_LAYOUT = /^(distributed-lock-net|phpredis-session)$/;
const JAVA_CLIENT = /lettuce|jedis|redisson/i;
/**
 * The step that stops a holder. The process may be a whole server, and a surviving child would work without the lock.
 */
const STOP = "stop the whole process with its children, which interrupts all its other work.";
const LOOK_AT_VALUE = "look at the key's value, which may name it.";
const TRACE_RENEWAL = "trace the lock to see who renews it (admin role)";
const NOT_FOUND = "Finding nothing does not prove that it has exited";

/** The command for a JVM's thread dump. It prefers jcmd, because jstack omits virtual threads. */
export const THREAD_DUMP = "`jcmd PID Thread.dump_to_file FILE` (before Java 21, `jstack PID`)";

/**
 * The operator's steps, in order, from finding the holder to freeing the lock. `facts.holder` is set only for a known
 * client of the engine, and `facts.connection` only if a trace found the holder's connection. The first case that
 * applies decides:
 *
 * 1. The purpose has its own `firstStep`, and the lock is shared, unique, or has an unknown holder: that step, and
 *    usually a removal.
 * 2. The holder is disconnected: check that it has exited, and remove the lock.
 * 3. An operator holds it in a console: ask that operator.
 * 4. Otherwise: find the process, request a release if that is allowed and was not done yet, stop the process, and
 *    remove the lock. The removal is left out if the holder renews a short TTL, since the lock then expires soon.
 */
export function listHolderSteps(facts: LockFacts): (string | Step)[] {
  const { holder, connection, purpose, hold } = facts;
  const { firstStep: look, ifItHangs } = PURPOSES[purpose];
  const firstStep: string | Step | null = look && ifItHangs ? { look, check: "If it hangs", action: ifItHangs } : look;
  // Removing a shared lock also takes it from its healthy holders. So removal is advised only for a key that merely
  // counts its holders, since a dead holder stays in that count.
  if (firstStep !== null && purpose === "shared")
    return facts.layout?.sharers === undefined && findRefusal(facts) === undefined
      ? [firstStep, describeRemoval(facts, "Only if that work has stopped")]
      : [firstStep];
  // The process that took a unique lock has only queued the job.
  if (firstStep !== null && (purpose === "unique" || (holder === null && connection === undefined)))
    return [firstStep, describeRemoval(facts, "Only if its work is gone")];
  const state = summarizeHolder(findHolderState(facts), purpose);
  if (state === "disconnected") return [describeExitCheck(facts), describeRemoval(facts, "If so")];
  const request: Step[] =
    listActions(facts).request_release.allowed && holder?.releaseRequestedMsAgo === null
      ? [
          {
            check: "If it makes no progress",
            action: "request a release, which interrupts its job.",
            buttons: ["request_release"],
          },
        ]
      : [];
  // The holder's process is a console, which must not be stopped.
  if (facts.isManual) return ["Ask the operator who acquired it in the console to release it.", ...request];
  const steps: Step[] =
    request.length > 0
      ? [addBrief(`Find the process: ${nameHolder(facts)}.`, facts), ...request]
      : [addBrief(describeSearch(facts), facts)];
  const stop: Step =
    request.length > 0
      ? { check: "If it ignores the request and still makes no progress", action: STOP }
      : {
          look: describeThreadDump(facts),
          check: "If it runs this job and makes no progress",
          action: `cancel the job or end the child process that hangs. Failing that, ${STOP}`,
        };
  if ((state !== "renewing" && state !== "late") || hold.fullMs === null)
    return [...steps, stop, describeRemoval(facts)];
  // `fullMs` is the lock's full TTL. It is shown in whole seconds, rounded up unless it is less than 50 ms above one.
  const ttl = formatDuration(1000 * Math.max(1, Math.ceil(Math.round(hold.fullMs / 100) / 10)));
  const rerun = purpose === "job" ? ", and the queue gives the job to another worker" : "";
  steps.push({ ...stop, action: `${stop.action} The lock then frees itself within ${ttl}${rerun}.` });
  return hold.fullMs > SHORT_TTL_MS ? [...steps, describeRemoval(facts)] : steps;
}

/** Adds the one sentence that stands for finding the holder. */
function addBrief(step: string | Step, facts: LockFacts): Step {
  const host = facts.connection && facts.showsAddresses ? `the process on ${nameHost(facts)}` : null;
  const name = facts.holder === null ? (findStatedHolder(facts) ?? host) : nameHolder(facts);
  const brief =
    name === null
      ? "Find the holder's process, and check whether it is still working."
      : `Check whether ${name} is still making progress.`;
  return typeof step === "string" ? { text: step, buttons: [], brief } : "text" in step ? { ...step, brief } : step;
}

export function describeExitCheck(facts: LockFacts): string {
  if (facts.holder !== null) return processExited(nameHolder(facts));
  const holder = facts.showsAddresses ? `the holder's process on ${nameHost(facts)}` : "the holder's process";
  const name = findStatedHolder(facts);
  if (name !== null) return `${processExited(holder)} The lock names ${name}.`;
  return `${processExited(holder)} To identify it, look in your logs for the job that began and never finished.`;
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

/**
 * How to find the holder's process, from the first source that is available: its client's PID, a comparison of several
 * traced holders, its connection, one traced address, the process that the lock names, and last the key's value, a new
 * trace or the logs. Commands take only numbers, so no text that a client chose reaches a shell.
 */
export function describeSearch(facts: LockFacts): string | Step {
  const { holder, trace, connection } = facts;
  if (holder !== null) {
    // BusyBox's ps cannot select a PID.
    const command = `ps -A -o pid,args | grep '^ *${holder.client.pid} '`;
    const text = `Find the process, ${nameHolder(facts)}. On its host, or inside its container: \`${command}\`. ${NOT_FOUND}: check its logs too.`;
    return { text, buttons: [], command };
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

function describeSearchByPort({ showsAddresses }: LockFacts, host: string, address: string): string | Step {
  const sourcePort = address.match(/:(\d+)$/)?.[1];
  if (sourcePort === undefined) return `Find the process on ${host}: search its logs for the lock.`;
  if (!showsAddresses) return "Find the process. The lock's page shows operators its host and the command.";
  // The server's port is left out, since the console may reach it through a tunnel. Alpine has only netstat.
  const command = `ss -tnp 'sport = :${sourcePort}' || netstat -tnp | awk '$4~/:${sourcePort}$/'`;
  const text = `Find the process. On ${host}: \`${command}\`. ${NOT_FOUND}: behind a proxy or NAT, search the logs for the lock instead.`;
  return { text, buttons: [], command };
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
