import { type LucideIcon, RefreshCcw, ServerCrash, Split, Unplug, Users } from "lucide-react";
import {
  CONNECTION_LABELS,
  countOf,
  type Issue,
  LOCK_STATUS_LABELS,
  PURPOSES,
  readableKey,
  type ServerFinding,
  VERDICTS,
} from "@/lib/contract";
import { formatProcess } from "../clients/client-identity";
import { STATUS_LOOKS } from "../clients/client-status";
import { EVIDENCE_WORDS, isAboutSeries } from "../locks/detail/evidence-words";
import { describeWaiting } from "../locks/impact";
import { LOCK_STATUS_LOOKS, SEVERITY_COLORS } from "../locks/verdicts";
import { shortenFault } from "../nodes/node-faults";

interface KindLook {
  readonly word: string;
  readonly icon: LucideIcon;
}

const HOLDER_STATE_LABELS: Readonly<Record<NonNullable<Issue["holderState"]>, string>> = {
  disconnected: "holder disconnected",
  unresponsive: "holder unresponsive",
  stopped_renewing: "holder stopped renewing",
  renewing: "holder keeps renewing",
  late: "renewal overdue",
  connected: "holder still connected",
};

const SERVER_FINDING_WORDS: Readonly<Partial<Record<ServerFinding["kind"], string>>> = {
  two_primaries: "two primaries",
  refused_writes: "refused writes",
  few_sentinels: "Sentinels",
};

const KIND_LOOKS: Readonly<Record<Issue["kind"], KindLook>> = {
  ...LOCK_STATUS_LOOKS,
  no_quorum: { word: "outage", icon: ServerCrash },
  two_holders: { word: "two holders", icon: Users },
  different_masters: { word: "different masters", icon: Split },
  deadlock: { word: "possible deadlock", icon: RefreshCcw },
  client: { word: "clients", icon: Unplug },
  unclear: LOCK_STATUS_LOOKS.possibly_held,
  nodes: { word: "nodes", icon: ServerCrash },
};

/** An issue is named after the status of its locks, unless their holder is gone or does not respond. */
export function getIssueLook(issue: Issue): KindLook & { readonly color: string } {
  const { kind, client, unconfirmed, severity, holderState } = issue;
  const { word, icon } = issue.suspect
    ? LOCK_STATUS_LOOKS.suspect
    : // The API gives a warning about waiters the kind `stuck`, but the holder may just be slow.
      issue.blocking
      ? LOCK_STATUS_LOOKS.blocking
      : KIND_LOOKS[kind];
  const color = SEVERITY_COLORS[severity].text;
  if (issue.serverFinding !== undefined)
    return { word: SERVER_FINDING_WORDS[issue.serverFinding.kind] ?? "replicas", icon, color };
  if (kind === "client" && client !== undefined)
    return { word: `holder ${client.status}`, icon: STATUS_LOOKS[client.status].icon, color };
  if (kind === "leftover" && issue.forceExpireUnfinished) return { word: "unfinished", icon, color };
  // A pool or a proxy can close one connection of a holder that is still connected.
  if (
    holderState === "disconnected" &&
    (issue.connection !== undefined || issue.evidence.includes("connection_closed"))
  )
    return { word: EVIDENCE_WORDS.connection_closed, icon: Unplug, color };
  if (holderState === "disconnected" || (holderState === "unresponsive" && kind !== "no_expiry" && !issue.blocking))
    return { word: HOLDER_STATE_LABELS[holderState], icon: holderState === "disconnected" ? Unplug : icon, color };
  return { word: unconfirmed ? "possible outage" : word, icon, color };
}

/** Who waits because of an issue with locks. An issue with nodes counts its locks instead. */
export function describeImpact({ trouble, waiting, evidence }: Issue): string | null {
  return trouble === null ? describeWaiting(waiting, evidence) : null;
}

/** Its locks are grouped because their holders' connections closed, and may be of several families. */
export function isAboutConnections({ search }: Issue): boolean {
  return search.split(" ").includes("evidence:connection_closed");
}

/** The one lock that an issue's advice is about, if the issue has others that it does not apply to. */
export function getAdvisedLock({ kind, locks, items, service }: Issue): Issue["items"][number] | undefined {
  return locks > 1 && service === undefined && (kind === "client" || kind === "deadlock") ? items[0] : undefined;
}

const TROUBLES: Readonly<Record<NonNullable<Issue["trouble"]>, readonly [one: string, many: string]>> = {
  down: ["is down", "are down"],
  loading: ["is loading data", "are loading data"],
  quarantined: ["is quarantined", "are quarantined"],
  drained: ["is drained", "are drained"],
  not_voting: ["grants no locks to this console", "grant no locks to this console"],
  slow: ["is slow", "are slow"],
  faulty: ["has a fault", "have faults"],
};

function describeTrouble(trouble: keyof typeof TROUBLES, issue: Issue): readonly [one: string, many: string] {
  if (trouble === "down" && issue.isPaused) return ["is paused", "are paused"];
  if (trouble === "quarantined" && issue.isEmptied) return ["restarted without data", "restarted without data"];
  return TROUBLES[trouble];
}

/** Impact and subject in one line: "10 waiting for 7m · printer". */
export function issueTitle(issue: Issue): string {
  return [describeImpact(issue), nameSubject(issue)].filter((part) => part !== null).join(" · ");
}

/** What an issue is about: "Node d is down", "40 × shipment:*", or the name of the only lock. */
export function nameSubject(issue: Issue): string {
  const { trouble, troubles, nodes, fault, shardOutage } = issue;
  if (issue.serverFinding !== undefined) return issue.serverFinding.headline;
  if (shardOutage !== undefined) return shardOutage;
  if (fault !== undefined) return `${nodes.length > 1 ? "Nodes" : "Node"} ${nodes.join(", ")} · ${shortenFault(fault)}`;
  if (trouble !== null) {
    return (troubles ?? [{ trouble, nodes }])
      .map((part, index) => {
        const [one, many] = describeTrouble(part.trouble, issue);
        if (part.nodes.length > 1) return `${part.nodes.length} nodes ${many}`;
        return `${index === 0 ? "Node" : "node"} ${part.nodes[0]} ${one}`;
      })
      .join(", ");
  }
  return nameLocks(issue);
}

/** The pattern of an issue with the holds of many names; null for any other issue. */
export function getSeriesPattern(issue: Issue): string | null {
  const { names, items } = issue;
  return isAboutSeries(issue) && names?.includes("*") && !items.some(({ resource }) => resource === names)
    ? names
    : null;
}

const NAMED_MAX = 3;

function nameLocks(issue: Issue): string {
  const { kind, names, locks } = issue;
  const name = readableKey(names ?? "");
  // One event takes locks whose names have nothing in common.
  if (kind === "lost" && locks > 1) {
    const named = issue.items.slice(0, NAMED_MAX).map(({ resource }) => readableKey(resource));
    return (
      named.join(", ") + (locks > named.length ? ` and ${(locks - named.length).toLocaleString("en-US")} more` : "")
    );
  }
  return locks === 1 || kind === "deadlock" || kind === "client" || isAboutSeries(issue) || isAboutConnections(issue)
    ? name
    : `${locks.toLocaleString("en-US")} × ${name}`;
}

/** What is known of an issue besides its title, without times. */
export function issueFacts(issue: Issue): string {
  const { kind, trouble, locks, holder, evidence, client, service } = issue;
  if (issue.forceExpireUnfinished) return "unfinished force-expire: keys remain on some nodes";
  if (issue.serverFinding !== undefined) return issue.serverFinding.effect;
  if (issue.lostVotes !== undefined)
    return issue.lostVotes.summary + (locks > 0 || issue.locksListedSeparately ? `. ${describeAffected(issue)}` : "");
  if (trouble !== null) return describeAffected(issue);
  // The holder changes with every hold, and is not the one at fault.
  if (isAboutSeries(issue)) return NOTHING_MORE[kind];
  if (kind === "two_holders")
    return issue.severity === "critical" ? NOTHING_MORE[kind] : "a second client may hold it on other masters";
  if (kind === "lost") {
    const where = issue.nodes.length === 0 ? "" : `keys gone from ${issue.nodes.join(", ")}; `;
    return where + (locks === 1 ? "its holder may still rely on it" : NOTHING_MORE.lost);
  }
  const count = countOf(locks, "lock");
  if (kind === "deadlock") return `${count} whose holders wait for each other`;
  if (kind === "client" && client !== undefined)
    return `${locks === 1 ? "" : `${count} `}held by ${client.name} (${formatProcess(client)})`;
  if (service !== undefined)
    return `${count} held by ${service.processes.toLocaleString("en-US")} ${issue.holderState ?? "disconnected or unresponsive"} processes of ${readableKey(service.name)}`;
  if (isAboutConnections(issue) && locks > 1)
    return `${count}, ${issue.connection ? "connection" : "several connections"} closed`;
  const status =
    issue.connection && !evidence.includes("connection_closed")
      ? [CONNECTION_LABELS[issue.connection.status].toLowerCase()]
      : [];
  const areAllLong = evidence.includes("held_long") && !issue.partialEvidence?.includes("held_long");
  const impact = issue.purpose && areAllLong ? PURPOSES[issue.purpose].impact : null;
  if (impact !== null) return issue.connection ? `${impact} ${CONNECTION_LABELS[issue.connection.status]}.` : impact;
  const isBlocking = describeImpact(issue) !== null;
  const signs = evidence
    .filter(
      (sign) =>
        sign !== "no_expiry" &&
        sign !== "minority" &&
        sign !== "no_leader" &&
        !(isBlocking && (sign === "queue_stalled" || sign === "clients_refused")),
    )
    .map((sign) => EVIDENCE_WORDS[sign] + (issue.partialEvidence?.includes(sign) ? " (some)" : ""));
  const facts = [...(holder === null ? [] : [`held by ${holder}`]), ...signs];
  return [...new Set([...(facts.length === 0 ? [NOTHING_MORE[kind]] : facts), ...status])].filter(Boolean).join(", ");
}

const NOTHING_MORE: Readonly<Record<Issue["kind"], string>> = {
  no_quorum: "affected locks unknown",
  lost: "their holders may still rely on them",
  two_holders: "two clients hold it, each on other masters",
  different_masters: "clients use different lists of masters",
  split: "no token has a quorum",
  deadlock: "",
  client: "",
  crash_loop: "holders keep dying soon after they start",
  expiring: "the TTL keeps running out before a release",
  stuck: "",
  no_expiry: "blocks clients until it is deleted",
  no_leader: "no scheduler or other leader is running",
  unclear: "holder unknown: too few responses",
  nodes: "no current locks known to be affected",
  leftover: "key on a minority of nodes",
  at_risk: "no spare node",
  expiry: "",
};

/** The locks that an issue with nodes affects. */
export function describeAffected({ kind, locks, counts, locksListedSeparately: others }: Issue): string {
  if (others === undefined) return locks === 0 ? NOTHING_MORE[kind] : affectedWords(locks, counts);
  const count = others.toLocaleString("en-US");
  if (locks > 0) return `${affectedWords(locks, counts)}; ${count} more in other issues`;
  return others === 1 ? "1 lock, listed in another issue" : `${count} locks, listed in other issues`;
}

/** "263 locks: 260 unknown, 3 at risk" */
function affectedWords(locks: number, counts: Issue["counts"]): string {
  const verdicts = VERDICTS.filter((verdict) => counts[verdict] > 0);
  const formatCount = (count: number): string => (verdicts.length > 1 ? `${count.toLocaleString("en-US")} ` : "");
  return `${countOf(locks, "lock")}: ${verdicts.map((each) => formatCount(counts[each]) + LOCK_STATUS_LABELS[each]).join(", ")}`;
}

/** The family of an issue with several locks, unless it is about a process or an event. */
export function getIssueFamily(issue: Issue): string | undefined {
  const { kind, locks, names } = issue;
  if (isAboutConnections(issue)) return undefined;
  return locks > 1 && !["deadlock", "lost", "client"].includes(kind) ? (names ?? undefined) : undefined;
}

/** What has happened, in one sentence without its full stop. */
export function describeHeadline(issue: Issue): string {
  const { kind, trouble, locks, client, service, suspect, blocking, names } = issue;
  const count = countOf(locks, "lock");
  if (trouble !== null) return nameSubject(issue);
  if (kind === "client" && client !== undefined) return `${client.name} is ${client.status} while holding ${count}`;
  if (service !== undefined)
    return `Several processes of ${readableKey(service.name)} are ${issue.holderState ?? "disconnected or unresponsive"}`;
  const isMany = locks > 1 && !isAboutSeries(issue);
  const family = getIssueFamily(issue);
  const subject = isMany ? `${count}${family ? ` of ${readableKey(family)}` : ""}` : readableKey(names ?? "");
  if (isAboutConnections(issue))
    return `${subject}: ${isMany && !issue.connection ? "the holders' connections" : "the holder's connection"} closed`;
  if (issue.statuses !== undefined)
    return `${subject}: ${issue.statuses.map(({ status, locks }) => `${locks.toLocaleString("en-US")} ${LOCK_STATUS_LABELS[status]}`).join(", ")}`;
  if (kind === "leftover" && issue.forceExpireUnfinished) {
    // With other advice, the holder may be a new one.
    const stillHeld = issue.advice?.action === "force_expire" ? issue.counts.held + issue.counts.at_risk : 0;
    const unfinished = `${subject} ${isMany ? "have" : "has"} an unfinished force-expire`;
    return stillHeld > 0 ? `${unfinished}, and ${describeStillHeld(stillHeld, locks)}` : unfinished;
  }
  const isGuess = kind === "two_holders" && issue.severity === "warning";
  const predicate = PREDICATES[suspect ? "suspect" : blocking ? "blocking" : isGuess ? "may_have_two" : kind];
  return `${subject} ${predicate[Number(isMany)] ?? predicate[0]}`;
}

function describeStillHeld(count: number, of: number): string {
  const subject = count < of ? `${count.toLocaleString("en-US")} ` : "";
  return `${subject}${count === 1 ? "is" : "are"} still held`;
}

/** For one lock, and for several where that differs. */
const PREDICATES: Readonly<Record<Issue["kind"] | "suspect" | "blocking" | "may_have_two", readonly string[]>> = {
  no_quorum: ["cannot be read"],
  nodes: ["cannot be read"],
  two_holders: ["has two holders", "have two holders"],
  may_have_two: ["may have two holders"],
  lost: ["was lost", "were lost"],
  different_masters: ["is taken on different masters"],
  split: ["is split between clients", "are split between clients"],
  deadlock: ["may be in a deadlock"],
  client: ["has a holder that does not respond", "have holders that do not respond"],
  crash_loop: ["keeps losing its holder"],
  stuck: ["is stuck", "are stuck"],
  suspect: ["may be stuck"],
  blocking: ["keeps clients waiting", "keep clients waiting"],
  no_expiry: ["never expires", "never expire"],
  no_leader: ["has no leader", "have no leader"],
  unclear: ["has an unknown holder", "have unknown holders"],
  leftover: ["has keys on some nodes, but no quorum", "have keys on some nodes, but no quorum"],
  expiring: ["expires before its release"],
  at_risk: ["has no spare node", "have no spare node"],
  expiry: ["has an unusual TTL", "have an unusual TTL"],
};
