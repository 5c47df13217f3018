import { Check, CircleQuestionMark } from "lucide-react";
import type { ReactNode } from "react";
import {
  assessAvailability,
  type Cluster,
  type ClusterNode,
  countOf,
  type FamilyList,
  type Issue,
  type IssueList,
  nameRedisCluster,
} from "@/lib/contract";
import { formatRoundTrip } from "@/lib/web";
import { AcquireButton } from "../locks/acquire/acquire-dialog";
import { REVIEW_PATH } from "../locks/possible-locks";
import { SEVERITY_COLORS } from "../locks/verdicts";
import { clusterStatus } from "../nodes/cluster-status";
import { shortenNodeIds } from "../nodes/node-labels";
import { nodeLook } from "../nodes/node-looks";
import { NodePip } from "../nodes/quorum-meter";
import { Link } from "../ui/link";
import { PanelLink } from "../ui/panel";
import { markLowerBound } from "../ui/time-left";
import { assessAllClear, countIssues, describeOlderLocks, mayHideLocks, OLDER_LOCKS_PATH } from "./all-clear";
import { TracePauseNote } from "./trace-pause-note";

type Props = {
  readonly cluster: Cluster;
  readonly list: IssueList;
  readonly total: FamilyList["total"] | undefined;
  /** The number of firing alerts about overlaps. Each counts as a critical issue. */
  readonly overlaps: number;
  /** See `describeCandidates`. */
  readonly candidates: string | null;
  readonly children: ReactNode;
};

const TONE_COLORS: Readonly<Record<string, string>> = { ok: "text-mute", risk: "text-risk", unk: "text-unk" };

/** Health, how busy the application is, the nodes and Acquire. */
export function StateLine({ cluster, list, total, overlaps, candidates, children }: Props): ReactNode {
  const issues = countIssues(list) + overlaps;
  const older = issues === 0 ? describeOlderLocks(list) : null;
  const { isClear, title } = assessAllClear(cluster, candidates !== null, older);
  const Icon = isClear ? Check : CircleQuestionMark;
  const worst = overlaps > 0 ? "critical" : (list.causes[0]?.severity ?? (list.traceWarnings && "warning"));
  const count = (of: (issue: Issue) => number): number => list.causes.reduce((sum, issue) => sum + of(issue), 0);
  const waiting = count((issue) => issue.waiting?.count ?? 0);
  // A node's failure can merge issues, but it does not lower the number of their locks, which Locks shows too.
  const affected = count(({ locks }) => locks);
  // The lists call a lost lock "lost", whatever its verdict is.
  const unknown = count(({ kind, counts }) => (kind === "lost" ? 0 : counts.possibly_held));
  const figures = [
    // An outage affects every lock, also those that have ended since. `describeHeld` counts them.
    affected > 0 &&
      !mayHideLocks(cluster) &&
      `${markLowerBound(countOf(affected, "lock"), list.total > list.causes.length)} affected`,
    waiting > 0 && `${waiting.toLocaleString("en-US")} waiting`,
    total && describeHeld(total, cluster),
    unknown > 0 && !mayHideLocks(cluster) && `${unknown.toLocaleString("en-US")} unknown`,
  ];
  const { locking, tone, title: quorumTitle, meaning } = clusterStatus(cluster);
  const { n, quorum, available } = assessAvailability(cluster);
  const labels = shortenNodeIds(cluster.nodes.map(({ id }) => id));
  return (
    <section
      aria-label="State"
      className="relative flex flex-wrap items-center gap-x-4 gap-y-2 rounded-xl border border-line bg-panel min-h-14 px-4 py-2"
    >
      <h2
        className={`flex items-center gap-1.5 font-semibold text-[18px] ${worst ? SEVERITY_COLORS[worst].text : isClear ? "text-ok" : ""}`}
      >
        {worst === undefined && <Icon aria-hidden className="size-5" />}
        {title === older ? (
          <Link href={OLDER_LOCKS_PATH} className="underline underline-offset-4">
            {title}
          </Link>
        ) : worst === undefined ? (
          title
        ) : locking === "stopped" && n > 1 ? (
          "No quorum"
        ) : (
          countOf(issues, "issue")
        )}
      </h2>
      <p className="min-w-0 grow basis-44 xl:line-clamp-2 xl:basis-0 text-[13px] text-mute tabular-nums leading-[18px] max-sm:min-h-9 max-sm:content-center">
        {candidates !== null && (
          <>
            <PanelLink href={REVIEW_PATH}>{candidates}</PanelLink> ·{" "}
          </>
        )}
        {older !== null && title !== older && (
          <>
            <PanelLink href={OLDER_LOCKS_PATH}>{older}</PanelLink> ·{" "}
          </>
        )}
        {figures.filter(Boolean).join(" · ")}
      </p>
      <p title={meaning} className={`text-[13px] ${TONE_COLORS[tone] ?? "font-semibold text-bad"}`}>
        {n > 1 && available === cluster.voting ? `${available} of ${n} voting, ${quorum} needed` : quorumTitle}
      </p>
      <ul aria-label="Nodes" className="flex flex-wrap gap-1.5">
        {cluster.nodes.map((node) => (
          <NodeTile
            key={node.id}
            node={node}
            label={nameRedisCluster(node, cluster) ?? labels.get(node.id) ?? node.id}
          />
        ))}
      </ul>
      <AcquireButton>Acquire</AcquireButton>
      {children}
      <TracePauseNote cluster={cluster} />
    </section>
  );
}

function describeHeld(total: FamilyList["total"], cluster: Cluster): string {
  const { families, held, unconfirmed = 0, heldBeforeOutage = held } = total;
  const format = (locks: number): string =>
    markLowerBound(locks.toLocaleString("en-US"), cluster.gaps?.includes("new_names") ?? true);
  if (!mayHideLocks(cluster)) return families === 0 ? "No confirmed locks" : `${format(held - unconfirmed)} held`;
  if (heldBeforeOutage === 0) return "Held locks unknown";
  const ended = heldBeforeOutage > held ? `, ${(heldBeforeOutage - held).toLocaleString("en-US")} ended since` : "";
  return `${format(heldBeforeOutage)} held before the outage${ended}`;
}

/** The states that a node's square shows without a word. */
const SHOWN_BY_PIP: readonly string[] = ["up", "slow", "down"];

function NodeTile({ node, label }: { readonly node: ClusterNode; readonly label: string }): ReactNode {
  const look = nodeLook(node);
  return (
    <li>
      <Link
        href={`/nodes#node-${encodeURIComponent(node.id)}`}
        title={`${node.shards ? "Found through " : ""}${node.address}, ${look.word}, latency ${formatRoundTrip(node.roundTripMs)}`}
        className="flex min-h-8 max-w-64 items-center gap-1.5 rounded-lg border border-line px-2.5 text-[13px] hover:border-edge hover:bg-hover"
      >
        <NodePip look={look} className="size-2.5" />
        <span className="truncate font-semibold">{label}</span>{" "}
        <span className={SHOWN_BY_PIP.includes(look.word) ? "sr-only" : (TONE_COLORS[look.tone] ?? "text-bad")}>
          {look.word}
        </span>
      </Link>
    </li>
  );
}
