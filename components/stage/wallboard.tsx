import { useEffect, useState } from "react";
import { type Cluster, countOf, findGuardWait, mayLackLocks } from "@/lib/contract";
import { type Timed, useIssues, useReview, useServerTime } from "@/lib/web";
import { useClusters } from "../clusters/clusters-context";
import { REVIEW_PATH } from "../locks/possible-locks";
import { clusterStatus } from "../nodes/cluster-status";
import { RecentLosses } from "../nodes/guard-note";
import { shortenNodeIds } from "../nodes/node-labels";
import { nodeLook } from "../nodes/node-looks";
import { NodeText } from "../nodes/node-text";
import { assessAllClear, countIssues, describeOlderLocks, OLDER_LOCKS_PATH } from "../overview/all-clear";
import { describeCandidates } from "../overview/candidates";
import { getIssueLook, issueFacts, issueTitle } from "../overview/issue-words";
import { Link, useGoTo } from "../ui/link";
import { DayStrip } from "./day-strip";
import { useStageKeys } from "./use-stage-keys";
import styles from "./wall.module.css";

const ISSUES_MAX = 3;
/** The pointer is hidden after this time without movement: see `globals.css`. */
const IDLE_AFTER_MS = 3000;
const HEADLINES = {
  fragile: "At risk",
  waiting: "New locks wait",
  stopped: "Unavailable",
  unknown: "Unknown",
} as const;

type Props = { readonly cluster: Timed<Cluster>; readonly staleBecause: string | null };

/** For a screen on the wall: grey while all is well, coloured when action is needed. */
export function Wallboard({ cluster, staleBecause }: Props) {
  const goTo = useGoTo();
  useStageKeys({ onEscape: () => goTo("/stage") });
  const label = useClusters().current?.label;
  const state = useIssues();
  const isStale = staleBecause !== null || state.kind !== "ready";
  const { causes, total, possible } = isStale ? { causes: [], total: 0, possible: 0 } : state.data;
  const warnings = isStale ? undefined : state.data.traceWarnings;
  const review = useReview().data;
  const candidates = isStale ? null : describeCandidates(review, possible);
  const older = isStale || total > 0 ? null : describeOlderLocks(state.data);
  const { locking, title, meaning } = clusterStatus(cluster);
  const names = shortenNodeIds(cluster.nodes.map(({ id }) => id));
  const summarize = (): { readonly look: string; readonly text: string } => {
    if (staleBecause !== null) return { look: "unknown", text: HEADLINES.unknown };
    if (locking !== "works") return { look: locking === "waiting" ? "fragile" : locking, text: HEADLINES[locking] };
    if (isStale) return { look: "unknown", text: HEADLINES.unknown };
    if (countIssues(state.data) > 0) return { look: "works", text: countOf(countIssues(state.data), "issue") };
    const { isClear, title: text } = assessAllClear(cluster, candidates !== null, older);
    // The headline has room for a few words, so the sentence is below it.
    return { look: isClear ? "works" : "unknown", text: text === older ? "Check older locks" : text };
  };
  const { look, text } = summarize();
  // Nobody scrolls a wallboard, so notices take the place of issues.
  const notices = [warnings, candidates, cluster.databaseOutage, mayLackLocks(cluster)].filter(Boolean).length;
  const shown = Math.max(1, ISSUES_MAX - notices);
  return (
    <div className={styles.wall} data-state={look} data-idle={useIsPointerIdle() || undefined}>
      <h1 className={styles.word}>{text}</h1>
      <Clock />
      <p className={styles.nodes}>
        {cluster.nodes.map((node) => (
          <span
            key={node.id}
            className={styles.node}
            data-long={node.id.length > 3 || undefined}
            data-off={(!node.voting && nodeLook(node).tone !== "ok") || undefined}
          >
            {names.get(node.id)}
          </span>
        ))}
        <b>
          {label !== undefined && `${label}: `}
          {staleBecause !== null && <span>Stale data: </span>}
          {staleBecause ?? (locking === "unknown" ? `${title}. ${meaning}` : locking !== "waiting" && meaning)}{" "}
          {staleBecause === null && findGuardWait(cluster) && <RecentLosses cluster={cluster} />}
        </b>
      </p>
      <ul className={styles.issues}>
        {causes.slice(0, shown).map((issue) => (
          <li key={issue.id} className={styles.issue}>
            <span className={look === "works" ? getIssueLook(issue).color : ""}>{getIssueLook(issue).word}</span>{" "}
            <b>
              <NodeText>{issueTitle(issue)}</NodeText>
            </b>{" "}
            <small>{issueFacts(issue)}</small>
          </li>
        ))}
        {total > shown && <li>and {total - shown} more</li>}
        {warnings && <li>{countOf(warnings.length, "warning")} from traces: see the Overview</li>}
        {candidates !== null && (
          <li>
            <Link href={REVIEW_PATH} className="underline">
              {candidates}
            </Link>
            : not checked for issues
          </li>
        )}
        {older !== null && (
          <li>
            <Link href={OLDER_LOCKS_PATH} className="underline">
              {older}
            </Link>
          </li>
        )}
        {staleBecause === null && cluster.databaseOutage && <li>Database unavailable. Locks and nodes are live.</li>}
        {mayLackLocks(cluster, ["unreachable_minority"]) && (
          <li>Some keys have not been read, so locks may be missing.</li>
        )}
      </ul>
      <DayStrip />
      <Link href="/stage" className={styles.leave}>
        Exit wallboard (Esc)
      </Link>
    </div>
  );
}

function useIsPointerIdle(): boolean {
  const [isIdle, setIsIdle] = useState(false);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    const wake = () => {
      clearTimeout(timer);
      setIsIdle(false);
      timer = setTimeout(() => setIsIdle(true), IDLE_AFTER_MS);
    };
    wake();
    document.addEventListener("pointermove", wake);
    return () => {
      clearTimeout(timer);
      document.removeEventListener("pointermove", wake);
    };
  }, []);
  return isIdle;
}

function Clock() {
  const text = useServerTime((epochMs) =>
    epochMs === null ? "" : new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" }).format(epochMs),
  );
  return <time className={styles.clock}>{text}</time>;
}
