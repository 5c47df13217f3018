import { capitalize, type LabEvent, type LabRun, type LabVote, labClientName } from "@/lib/contract";
import type { Overlapping } from "./picture/lanes";

/** Seconds of a run's clock, with hundredths. */
export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(2)}s`;
}

/** Resources by the ID of their grant, which is all that later events record. */
export function findLockNames(events: readonly LabEvent[]): ReadonlyMap<string, string> {
  return new Map(events.flatMap((event) => (event.kind === "granted" ? [[event.id, event.resource] as const] : [])));
}

/** One event of the record as text. */
export function wordsOf(event: LabEvent, lockNames?: ReadonlyMap<string, string>): string {
  const lock = ("id" in event ? lockNames?.get(event.id) : undefined) ?? "the lock";
  switch (event.kind) {
    case "told":
      return event.text;
    case "client":
      return `${labClientName(event.client)} started (PID ${event.pid ?? "unknown"}): ${event.text}.`;
    case "fault":
      return `${event.isEmulated === true ? "Emulated: " : ""}${describeTarget(event)} ${event.text}.`;
    case "node": {
      const keys = event.keys.map(keyWords).join(", ");
      if (keys !== "") return `Node ${event.node} is ${event.state}: ${keys}.`;
      return `Node ${event.node} is ${event.state}${event.state === "up" ? ", no locks" : ""}.`;
    }
    case "granted":
      return `${whoOf(event)} acquired ${event.resource} in ${tookMs(event)}ms, token ${event.holder}, valid until ${seconds(event.untilMs)} (${votes(event.votes)}).`;
    case "refused":
      return `${labClientName(event.client)} was refused ${event.resource} after ${tookMs(event)}ms: ${event.text} (${votes(event.votes)}).`;
    case "ending":
      return `${whoOf(event)} is releasing ${lock} and no longer relies on it.`;
    case "released":
      return `${labClientName(event.client)} released ${lock}: ${event.outcome} (${votes(event.votes)}).`;
    case "operator":
      return `Operator ${event.action} of ${event.resource} on node ${event.node}: ${event.outcome}.`;
    case "raw":
      return `${labClientName(event.client)} sent ${event.command} to node ${event.node}: ${event.answer ?? "timed out"}.`;
    case "left_out":
      return `Skipped: ${event.text}, because ${event.because}.`;
    case "extended":
      return event.outcome === "extended"
        ? `${labClientName(event.client)} extended ${lock}, valid until ${seconds(event.untilMs)} (${votes(event.votes)}).`
        : `${labClientName(event.client)} could not extend ${lock}: ${event.outcome} (${votes(event.votes)}).`;
    case "lost":
      return `${labClientName(event.client)} lost ${lock} and stopped working after ${event.steps} steps: ${event.text}.`;
    case "looked":
      return event.remainingMs > 0
        ? `${labClientName(event.client)} checked ${lock}: ${seconds(event.remainingMs)} validity left.`
        : `${labClientName(event.client)} checked ${lock}: no longer valid.`;
    case "write":
      return `${labClientName(event.client)} writes to the ${event.ledger}${event.fence === null ? "" : ` with fencing token ${event.fence}`}: ${event.text}.`;
    case "clock":
      return `Node ${event.node} clock offset: ${Math.round(event.offsetMs)}ms.`;
    case "contest":
      return contestWords(event);
    default:
      return event satisfies never;
  }
}

/** `target` has client IDs, so a client or its link is named from the other fields. */
function describeTarget({ target, client, links }: Extract<LabEvent, { readonly kind: "fault" }>): string {
  if (client !== undefined) return labClientName(client);
  const [link] = links;
  if (link === undefined) return capitalize(target);
  return `Link from ${labClientName(link.client)} to ${links.map(({ node }) => node).join(", ")}`;
}

function contestWords(event: Extract<LabEvent, { readonly kind: "contest" }>): string {
  const { name, wins, tries, tryMs, besides, splitTries, commands, wastedCommands, waitMs } = event;
  const won = wins.reduce((sum, each) => sum + each, 0);
  return [
    `${name}: ${won} acquisitions (${Math.min(...wins)} to ${Math.max(...wins)} per client) in ${seconds(event.tookMs)}`,
    `${tries} attempts (p50 ${Math.round(tryMs)}ms, ${besides.toFixed(1)} others in progress, ${splitTries} split votes)`,
    `${event.wastedVotes} wasted votes`,
    `${commands} commands, ${wastedCommands} wasted`,
    `wait p50 ${Math.round(waitMs.median)}ms, max ${Math.round(waitMs.most)}ms`,
    `${event.cutWaits} unfinished waits.`,
  ].join("; ");
}

function keyWords({ resource, holder, expiry }: Extract<LabEvent, { readonly kind: "node" }>["keys"][number]): string {
  return `${resource} held by ${holder} (${expiry === null ? "no TTL" : `${seconds(expiry.leftMs)} left`})`;
}

/** Name of the client. In a contest, several clients share a process, and the id of the lock begins with the client's name. */
function whoOf({ client, id, contest }: Extract<LabEvent, { readonly kind: "granted" | "ending" }>): string {
  return labClientName(contest === undefined ? client : id.replace(/:.*$/, ""));
}

export function stateWords({ state, problem, scenario }: Pick<LabRun, "state" | "problem" | "scenario">): string {
  switch (state) {
    case "starting":
      return "Starting nodes and clients…";
    case "playing":
      return "Running…";
    case "met":
      return "As expected";
    case "not_met":
      // The sandbox invites its user to break the lock.
      return scenario === "sandbox" ? "Not every check held" : "Not as expected";
    case "stopped":
      return "Stopped: no result";
    case "timed_out":
      return "Timed out: no result";
    case "failed":
      return `Lab error, no result: ${problem ?? "reason unknown"}`;
    default:
      return state satisfies never;
  }
}

export function overlapWords({ clients, resource, fromMs, untilMs }: Overlapping): string {
  return `Two holders: ${clients.map(labClientName).join(" and ")} both hold ${resource} from ${seconds(fromMs)} to ${seconds(untilMs)}.`;
}

function tookMs({ atMs, askedMs }: { readonly atMs: number; readonly askedMs: number }): number {
  return Math.round(atMs - askedMs);
}

function votes(all: readonly LabVote[]): string {
  // Why a node is unreachable would describe the lab's fault proxy, not the fault.
  return all.length === 0
    ? "no votes recorded"
    : all.map(({ node, kind, text }) => `${node}: ${kind === "unreachable" ? "no connection" : text}`).join("; ");
}
