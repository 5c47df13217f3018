import {
  ArrowLeftRight,
  CircleOff,
  Ellipsis,
  Eraser,
  Hourglass,
  MemoryStick,
  Power,
  Repeat,
  Server,
  ServerCrash,
  Timer,
  UserRound,
  UsersRound,
} from "lucide-react";
import {
  capitalize,
  countAffected,
  countOf,
  type DoubleHolder,
  describeAction,
  describeClient,
  describeNewPrimaries,
  describeOverlapLength,
  describeSuccessors,
  describeTarget,
  formatDuration,
  type HistoryEvent,
  isExpectedOverlap,
  isPossibleOverlap,
  isReportedOverlap,
  isServerEvent,
  readableKey,
  summarizeFates,
} from "@/lib/contract";
import { EVIDENCE_WORDS } from "../locks/detail/evidence-words";
import type { PinLook } from "../locks/holds/hold-looks";
import { LOCK_STATUS_LOOKS, SEVERITY_COLORS } from "../locks/verdicts";
import { markLowerBound } from "../ui/time-left";
import type { Entry } from "./entries";

export const EVENT_LOOKS: Readonly<Record<HistoryEvent["kind"], PinLook>> = {
  outage: { word: "outage", icon: ServerCrash, color: "text-bad" },
  double_holder: { word: "overlap", icon: UsersRound, color: "text-bad" },
  rerun: { word: "stalled job", icon: Repeat, color: "text-risk" },
  stuck: { word: "stuck", icon: Hourglass, color: "text-bad" },
  ttl: { word: "unusual TTL", icon: Timer, color: "text-risk" },
  node: { word: "node", icon: Server, color: "text-risk" },
  restart: { word: "restart", icon: Power, color: "text-mute" },
  failover: { word: "failover", icon: ArrowLeftRight, color: "text-mute" },
  flush: { word: "flush", icon: Eraser, color: "text-mute" },
  eviction: { word: "evictions", icon: MemoryStick, color: "text-mute" },
  action: { word: "action", icon: UserRound, color: "text-ink" },
  gap: { word: "no data", icon: CircleOff, color: "text-mute" },
  more: { word: "more", icon: Ellipsis, color: "text-mute" },
};

const POSSIBLE_OVERLAP: PinLook = { word: "possible overlap", icon: UsersRound, color: "text-risk" };
const NO_TTL: PinLook = { ...LOCK_STATUS_LOOKS.no_expiry, color: LOCK_STATUS_LOOKS.no_expiry.text };

export function getIncidentLook(incident: DoubleHolder): PinLook {
  if (isExpectedOverlap(incident)) return { ...POSSIBLE_OVERLAP, color: "text-mute" };
  return isPossibleOverlap(incident) ? POSSIBLE_OVERLAP : EVENT_LOOKS.double_holder;
}

export function getEventLook(event: HistoryEvent): PinLook {
  if (isServerEvent(event) && countAffected(event) > 0) return { ...EVENT_LOOKS[event.kind], color: "text-risk" };
  if (event.kind === "ttl" && event.evidence.includes("no_expiry")) return NO_TTL;
  if (event.kind === "stuck") return { ...EVENT_LOOKS.stuck, color: SEVERITY_COLORS[event.severity].text };
  return event.kind === "double_holder" ? getIncidentLook(event.incident) : EVENT_LOOKS[event.kind];
}

/** What was wrong with a node, by its state. */
export const STATE_WORDS: Readonly<Record<string, string>> = {
  unreachable: "no reply",
  quarantined: "quarantined after a restart",
  drained: "drained",
  degraded: "slow or faulty",
  config_mismatch: "configuration mismatch",
  unsafe: "failed safety checks",
  clock: "clock skew",
};

/** What an event is about, and what happened. */
export function eventWords(event: HistoryEvent): { readonly subject: string; readonly text: string } {
  switch (event.kind) {
    case "action": {
      const { action, target, subject = target, resources = 1 } = event;
      return { subject: describeTarget(action, subject, resources), text: describeAction(event) };
    }
    case "double_holder": {
      const { lock, cause } = event.incident;
      const measured = describeOverlapLength(event.incident);
      const condition = isPossibleOverlap(event.incident) ? ", only if the old holder kept working" : "";
      const length = `Overlap ${measured === null ? "with no known end" : `of ${measured}`}${condition}`;
      return {
        subject: readableKey(lock.resource),
        text: [
          isReportedOverlap(event.incident) ? [] : `${length}.`,
          cause.text,
          describeSuccessors(event.incident) ?? [],
        ]
          .flat()
          .join(" "),
      };
    }
    case "rerun":
      return {
        subject: readableKey(event.lock.resource),
        text: `The job stalled, and was locked again ${formatDuration(event.at - event.expiredAt)} after its lock had expired.`,
      };
    case "outage":
      return {
        subject: nameNodes(event.nodes),
        text: event.n === 1 ? "unavailable" : `${event.voting} of ${event.n} nodes available: no quorum`,
      };
    case "restart":
    case "failover":
    case "flush":
    case "eviction":
      return {
        subject: capitalize(describeNewPrimaries(event) ?? nameNodes(event.nodes)),
        text: summarizeFates([event]),
      };
    case "node":
      return { subject: `Node ${event.node}`, text: STATE_WORDS[event.state] ?? event.state.replaceAll("_", " ") };
    case "ttl":
    case "stuck": {
      const signs = event.evidence.map((sign) => EVIDENCE_WORDS[sign]).join(", ");
      const name = readableKey(event.name);
      const holder = event.client && `held by ${describeClient(event.client)}`;
      return {
        subject: event.locks === 1 ? name : `${event.locks.toLocaleString("en-US")} × ${name}`,
        text: [holder, signs].filter(Boolean).join(": "),
      };
    }
    case "gap":
      return { subject: "", text: event.deleted ? "Records of this time were deleted" : "Not observed" };
    case "more":
      return { subject: "", text: `${event.count.toLocaleString("en-US")} more events. Zoom in to see them` };
    default:
      return event satisfies never;
  }
}

/** The event that stands for an entry: a proven overlap if it has one. */
export function findLeadingEvent(entry: Entry): HistoryEvent {
  return entry.find((event) => event.kind === "double_holder" && !isPossibleOverlap(event.incident)) ?? entry[0];
}

/** As `eventWords`, for several events with one cause. */
export function entryWords(entry: Entry): ReturnType<typeof eventWords> {
  const leading = findLeadingEvent(entry);
  if (entry.length === 1 || leading.kind === "outage") return eventWords(leading);
  if (leading.kind === "rerun")
    return {
      subject: readableKey(leading.family),
      text: `${entry.length} jobs stalled together, and were locked again.`,
    };
  const incidents = entry.flatMap((event) => (event.kind === "double_holder" ? event.incident : []));
  const locks = new Set(incidents.map(({ lock }) => lock.id)).size;
  const proven = incidents.filter((incident) => !isPossibleOverlap(incident)).length;
  const cause = leading.kind === "double_holder" ? leading.incident.cause.text : "";
  return {
    subject: locks === 1 ? eventWords(leading).subject : countOf(locks, "lock"),
    text: `${incidents.length} overlaps: ${proven} proven, ${incidents.length - proven} possible. ${cause}`,
  };
}

function nameNodes(nodes: readonly string[]): string {
  return nodes.length === 0 ? "" : `${nodes.length === 1 ? "Node" : "Nodes"} ${nodes.join(", ")}`;
}

/** How long it lasted; null for an event of one moment. @param to end of the range */
export function lengthWords(event: HistoryEvent, to: number): string | null {
  if (!("until" in event)) return null;
  if (isServerEvent(event) && (event.kind !== "eviction" || event.until === event.at)) return null;
  if (event.until === null) return `${formatDuration(Math.max(0, Math.floor((to - event.at) / 1000) * 1000))} so far`;
  const length = formatDuration(event.until - event.at);
  // Problem locks are sampled, so the event ends at the last sample that showed it.
  if (event.kind === "stuck" || event.kind === "ttl")
    return event.until === event.at ? "1 sample" : markLowerBound(length, true);
  return markLowerBound(length, "isEndKnown" in event && !event.isEndKnown);
}
