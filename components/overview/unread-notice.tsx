import { TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import { type Cluster, formatDuration } from "@/lib/contract";
import { NodeText } from "../nodes/node-text";

/** Why locks may be missing, with the next step. Unreachable nodes are an issue of their own. */
export function UnreadNotice({ cluster }: { readonly cluster: Cluster }) {
  const problems = listWarnings(cluster).filter(({ kind }) => kind !== "unreachable");
  if (problems.length === 0) return null;
  const title = unreadTitle(cluster) ?? "Some keys were not scanned";
  return (
    <section aria-label="Scan warnings" className="rounded-xl border border-risk bg-risk-soft px-4 py-3">
      <p className="flex items-center gap-2 font-semibold text-risk">
        <TriangleAlert aria-hidden className="size-4 shrink-0" />
        {title}
      </p>
      {alikeTogether(problems).map(({ nodes, message }) => (
        <p key={message} className="wrap-anywhere mt-1">
          {nodes.length > 0 && (
            <b className="font-semibold">
              <NodeText>{nodes.join(", ")}</NodeText>:{" "}
            </b>
          )}
          {message}
        </p>
      ))}
    </section>
  );
}

/** On a large server, only a slow scan finds some new locks. That is normal, so it is no warning. */
export function DiscoveryNote({ cluster }: { readonly cluster: Cluster }): ReactNode {
  const [slowest] = cluster.nodes
    .map(({ mirror }) => mirror)
    .sort((a, b) => (b.discovery?.passAgeMs ?? 0) - (a.discovery?.passAgeMs ?? 0));
  if (slowest?.discovery === undefined) return null;
  const { reason, passAgeMs } = slowest.discovery;
  return (
    <p className="text-[13px] text-mute">
      {slowest.mode === "tracking" ? "Locks of new or unconfirmed families" : "Locks with new names"} may be missing:{" "}
      {reason}.
      {passAgeMs >= 10_000 &&
        ` Some keys have not been read for ${formatDuration(passAgeMs - (passAgeMs % (passAgeMs < 60_000 ? 10_000 : 60_000)))}.`}
    </p>
  );
}

/** Nodes with the same problem share a message. For keys in another database, the first node stands for all. */
function alikeTogether(problems: Cluster["reading"]["problems"]) {
  const groups = Map.groupBy(problems, ({ kind, message }) => (kind === "other_database" ? kind : message));
  return [...groups.values()].map((alike) => ({
    nodes: alike.flatMap(({ node }) => node ?? []),
    message: alike[0].message,
  }));
}

type Problem = Cluster["reading"]["problems"][number];

/** Titles by kind of problem, the one that hides most locks first. */
const TITLES: readonly (readonly [Problem["kind"], string])[] = [
  ["internal_error", "Data may be out of date: internal error"],
  ["disabled_command", "Locks cannot be listed"],
  ["forbidden", "Locks may be missing: no permission to read some keys"],
  ["other_database", "Locks may be in another database"],
  ["pattern", "Locks may not match the key pattern"],
  ["limit", "Locks may be missing: key limit reached"],
];

/**
 * Why locks may be missing in the lists. Null if all keys were read, if the first reading goes on, and for nodes that are unreachable: each page names
 * those itself.
 */
export function unreadTitle(cluster: Cluster): string | null {
  if (cluster.reading.complete) return null;
  const problems = listWarnings(cluster);
  return TITLES.find(([kind]) => problems.some((each) => each.kind === kind))?.[1] ?? null;
}

/** On a node whose scan is complete, another database is only a note, even while other nodes are down. */
export function listWarnings({ reading, nodes }: Cluster): Problem[] {
  const noted = nodes.filter(({ mirror }) => mirror.state === "complete" && mirror.problem === "other_database");
  return reading.problems.filter(({ node, kind }) => kind !== "other_database" || !noted.some(({ id }) => id === node));
}
