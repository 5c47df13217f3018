import { type LucideIcon, RefreshCcw, ServerCrash, Unplug } from "lucide-react";
import { type Cause, LOCK_STATUS_LABELS, type LockStatusKind, readableKey } from "@/lib/contract";
import { formatProcess } from "../clients/client-identity";
import { STATUS_LOOKS } from "../clients/client-status";
import { EVIDENCE_WORDS } from "../locks/detail/evidence-words";
import { LOCK_STATUS_LOOKS } from "../locks/verdicts";

interface KindLook {
  readonly word: string;
  readonly icon: LucideIcon;
  readonly color: string;
}

function getStatusLook(status: LockStatusKind): KindLook {
  const { word, icon, text } = LOCK_STATUS_LOOKS[status];
  return { word, icon, color: text };
}

export const KIND_LOOKS: Readonly<Record<Cause["kind"], KindLook>> = {
  no_quorum: { word: "outage", icon: ServerCrash, color: "text-bad" },
  split: getStatusLook("split"),
  deadlock: { word: "possible deadlock", icon: RefreshCcw, color: "text-bad" },
  client: { word: "client", icon: Unplug, color: "text-bad" },
  stuck: getStatusLook("stuck"),
  no_expiry: getStatusLook("no_expiry"),
  unclear: getStatusLook("possibly_held"),
  nodes: { word: "nodes", icon: ServerCrash, color: "text-risk" },
  leftover: getStatusLook("leftover"),
  at_risk: getStatusLook("at_risk"),
  expiry: getStatusLook("expiry"),
};

/** An issue about one client is labelled with its status. */
export function getCauseLook({ kind, client, unconfirmed }: Cause): KindLook {
  if (unconfirmed) return { ...KIND_LOOKS[kind], word: "possible outage" };
  if (kind !== "client" || client === undefined) return KIND_LOOKS[kind];
  return { ...KIND_LOOKS.client, word: `${client.status} client`, icon: STATUS_LOOKS[client.status].icon };
}

/** The one lock that an issue's advice is about, if the issue has others that it does not apply to. */
export function getAdvisedLock({ kind, locks, items }: Cause): Cause["items"][number] | undefined {
  return locks > 1 && (kind === "client" || kind === "deadlock") ? items[0] : undefined;
}

const TROUBLES: Readonly<Record<NonNullable<Cause["trouble"]>, readonly [one: string, many: string]>> = {
  down: ["is down", "are down"],
  loading: ["is loading data", "are loading data"],
  quarantined: ["is quarantined", "are quarantined"],
  drained: ["is drained", "are drained"],
  not_voting: ["grants no locks to this console", "grant no locks to this console"],
  slow: ["is slow", "are slow"],
  faulty: ["has a fault", "have faults"],
};

/** What a cause is about: "Node d is down", "40 × shipment:*", or the name of the only lock. */
export function causeTitle({ kind, client, trouble, troubles, nodes, names, locks, shardOutage }: Cause): string {
  if (shardOutage !== undefined) return shardOutage;
  if (trouble !== null) {
    return (troubles ?? [{ trouble, nodes }])
      .map((part, index) => {
        const [one, many] = TROUBLES[part.trouble];
        if (part.nodes.length > 1) return `${part.nodes.length} nodes ${many}`;
        return `${index === 0 ? "Node" : "node"} ${part.nodes[0]} ${one}`;
      })
      .join(", ");
  }
  if (kind === "client" && client !== undefined) return client.name;
  const name = readableKey(names ?? "");
  return locks === 1 || kind === "deadlock" ? name : `${locks.toLocaleString("en-US")} × ${name}`;
}

/** What is known of a cause besides its title, without times. */
export function causeFacts(cause: Cause): string {
  const { kind, trouble, locks, holder, evidence, client, names } = cause;
  if (cause.forceExpireUnfinished) return "unfinished force-expire: keys remain on some nodes";
  if (trouble !== null) return describeAffected(cause);
  const count = locks === 1 ? "1 lock" : `${locks.toLocaleString("en-US")} locks`;
  if (kind === "deadlock") return `${count} whose holders wait for each other`;
  if (kind === "client" && client !== undefined) {
    return `${formatProcess(client)}, holds ${locks === 1 ? readableKey(names ?? "") : count}`;
  }
  const signs = evidence
    .filter((sign) => sign !== "no_expiry" && sign !== "minority")
    .map((sign) => EVIDENCE_WORDS[sign]);
  const facts = [...(holder === null ? [] : [`held by ${holder}`]), ...signs];
  return facts.length === 0 ? NOTHING_MORE[kind] : facts.join(", ");
}

const NOTHING_MORE: Readonly<Record<Cause["kind"], string>> = {
  no_quorum: "affected locks unknown",
  split: "no token has a quorum",
  deadlock: "",
  client: "",
  stuck: "",
  no_expiry: "never expires",
  unclear: "holder unknown: too few responses",
  nodes: "no known locks affected",
  leftover: "key on a minority of nodes",
  at_risk: "no spare node",
  expiry: "",
};

function describeAffected({ kind, locks, counts, locksListedSeparately: others }: Cause): string {
  if (others === undefined) return locks === 0 ? NOTHING_MORE[kind] : affectedWords(locks, counts);
  const count = others.toLocaleString("en-US");
  if (locks > 0) return `${affectedWords(locks, counts)}; ${count} more in other issues`;
  return others === 1 ? "1 lock, listed in another issue" : `${count} locks, listed in other issues`;
}

/** "263 locks: 260 unknown, 3 at risk" */
function affectedWords(locks: number, counts: Cause["counts"]): string {
  const verdicts = Object.entries(counts).filter(([, count]) => count > 0) as [
    keyof typeof LOCK_STATUS_LABELS,
    number,
  ][];
  const [only] = verdicts;
  const all = `${locks.toLocaleString("en-US")} ${locks === 1 ? "lock" : "locks"}`;
  if (verdicts.length === 1 && only !== undefined) return `${all}: ${LOCK_STATUS_LABELS[only[0]]}`;
  return `${all}: ${verdicts.map(([verdict, count]) => `${count.toLocaleString("en-US")} ${LOCK_STATUS_LABELS[verdict]}`).join(", ")}`;
}
