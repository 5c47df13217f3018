import { type ReactNode, useEffect, useRef, useState } from "react";
import { type Cluster, type ClusterNode, type LabScenarioId, labClientName } from "@/lib/contract";
import { healFault, setFault, useForbiddenReason, useLock, useOwnTicking, useRestartChecks } from "@/lib/web";
import { useClusters } from "../clusters/clusters-context";
import { QuorumDiagram } from "../lab/diagram/quorum-diagram";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { clusterStatus, findAcquireBar } from "../nodes/cluster-status";
import { Link, useGoTo } from "../ui/link";
import { useAct } from "../ui/use-act";
import { useExitPath } from "./exit-path";
import styles from "./frame.module.css";
import { buildFreePlayDiagram, describeFreePlay, type FreePlayState } from "./free-play-diagram";
import { Headline } from "./headline";
import { ScenarioMenu } from "./scenario-menu";
import { freeLock, LOCK_ID, RESOURCE, releaseTokens } from "./stage-lock";
import { useFreeClient } from "./use-free-client";
import { useStageKeys } from "./use-stage-keys";

/** The second click of a double click would undo the first. */
const CLICK_EVERY_MS = 500;

type Props = {
  readonly cluster: Cluster;
  readonly staleBecause: string | null;
  readonly onScenario: (scenario: LabScenarioId) => void;
};

/** Two clients compete for one lock on the console's nodes. */
export function FreePlay({ cluster, staleBecause, onScenario }: Props): ReactNode {
  const goTo = useGoTo();
  const exitPath = useExitPath();
  const label = useClusters().current?.label;
  const [disconnected, setDisconnected] = useState<string[]>([]);
  const skipNodes = cluster.embedded ? undefined : disconnected;
  const clients = [useFreeClient("A", skipNodes), useFreeClient("B", skipNodes)];
  const lock = useLock(LOCK_ID).data;
  const restartChecks = useRestartChecks(cluster);
  const nowMs = useOwnTicking((now) => now);
  // With a problem of the nodes, the controls stay available to repair it.
  const blocked =
    useBlockedReason(RESOURCE) ?? (clusterStatus(cluster).locking === "works" ? findAcquireBar(cluster) : null);
  const forbidden = useForbiddenReason("admin");
  const nodesBlocked = cluster.embedded ? (blocked ?? forbidden) : blocked;
  const { problem, act } = useAct();
  /** When the last reset ended, monotonic milliseconds; infinite while one runs. */
  const [resetMs, setResetMs] = useState<number | null>(null);
  const clicked = useRef({ id: "", atMs: 0 });
  const changedMs = useChangeTime(`${cluster.voting} ${disconnected.length}`);
  useReleaseOnLeave(cluster.embedded);

  const toggleNode = (id: string, isPause: boolean): void => {
    if (!cluster.embedded) {
      setDisconnected((ids) => (ids.includes(id) ? ids.filter((each) => each !== id) : [...ids, id]));
      return;
    }
    const isHealthy = cluster.nodes.some((node) => node.id === id && !hasFault(node));
    act(() => (isHealthy ? setFault(id, isPause ? "pause" : "stop") : healFault(id)));
  };
  const clickNode = (id: string, isPause: boolean): void => {
    if (clicked.current.id === id && performance.now() - clicked.current.atMs < CLICK_EVERY_MS) return;
    clicked.current = { id, atMs: performance.now() };
    toggleNode(id, isPause);
  };
  const toggleClient = (id: string): void => {
    if (blocked === null) clients.find((client) => client.id === id)?.toggle();
  };
  const reset = async (): Promise<void> => {
    for (const client of clients) client.reset();
    setDisconnected([]);
    setResetMs(Number.POSITIVE_INFINITY);
    const faulty = nodesBlocked === null ? cluster.nodes.filter(hasFault) : [];
    // The nodes come first, since a stopped one would keep its key.
    await Promise.all(faulty.map(({ id }) => healFault(id)))
      .finally(() => freeLock(cluster.embedded))
      .finally(() => setResetMs(performance.now()));
  };
  useStageKeys({
    onDigit: (digit, isPause) => {
      const node = cluster.nodes[digit - 1];
      if (node !== undefined && nodesBlocked === null) toggleNode(node.id, isPause);
    },
    onClient: toggleClient,
    onSpace: () => toggleClient("A"),
    onEscape: () => goTo(exitPath),
  });

  const [active] = clients.filter(({ sinceMs }) => sinceMs > changedMs).sort((a, b) => b.sinceMs - a.sinceMs);
  const isResetting = resetMs !== null && (lock?.takenAt ?? 0) <= resetMs;
  const state: FreePlayState = { cluster, disconnected, lock, clients, active, nowMs, isResetting };
  const error = staleBecause === null ? problem : `Stale data: ${staleBecause}`;
  const renderAction = (id: string): ReactNode => {
    const verb = clients.find((client) => client.id === id)?.outcome.kind === "held" ? "Release" : "Acquire";
    return (
      <button
        type="button"
        className={styles.action}
        aria-label={`${verb} as ${labClientName(id)}`}
        aria-keyshortcuts={id}
        aria-disabled={blocked !== null || undefined}
        title={blocked ?? undefined}
        onClick={() => toggleClient(id)}
      >
        {verb}
      </button>
    );
  };
  return (
    <div className={styles.frame}>
      <nav aria-label="Present mode" className={styles.bar}>
        <span>Present{label !== undefined && `: ${label}`}</span>
        {blocked === null && (
          <button
            type="button"
            className={styles.quiet}
            title="Restore the nodes and free the lock"
            onClick={() => act(reset)}
          >
            Reset
          </button>
        )}
        <ScenarioMenu onScenario={onScenario} />
        <Link href="/stage?wall=1" className={styles.quiet}>
          Wallboard
        </Link>
        <Link href={exitPath} className={styles.quiet}>
          Exit
        </Link>
      </nav>
      {error === null ? <Headline {...describeFreePlay(state)} /> : <Headline text={error} tone="bad" />}
      <QuorumDiagram
        diagram={buildFreePlayDiagram(state, restartChecks)}
        onNode={nodesBlocked === null ? clickNode : undefined}
        nodeHint={
          cluster.embedded ? "Click to stop or start. Shift-click to pause." : "Click to disconnect or reconnect."
        }
        renderAction={renderAction}
      />
      <p className={styles.foot}>
        {blocked === null ? (
          <span>
            <kbd>A</kbd> <kbd>B</kbd> Acquire or release
          </span>
        ) : (
          <span>Controls unavailable: {blocked}</span>
        )}
        {nodesBlocked === null ? (
          <>
            <span>
              <kbd>{cluster.n > 1 ? `1–${cluster.n}` : "1"}</kbd>{" "}
              {cluster.embedded ? "Stop or start a node" : "Disconnect a node, for Alice and Bob only"}
            </span>
            {cluster.embedded && (
              <span>
                <kbd>Shift</kbd> + number: Pause
              </span>
            )}
          </>
        ) : (
          blocked === null && <span>Node controls unavailable: {nodesBlocked}</span>
        )}
        <span>
          <kbd>Esc</kbd> Exit
        </span>
      </p>
    </div>
  );
}

/** Only an embedded node has a process. */
function hasFault({ process }: ClusterNode): boolean {
  return process !== null && (process.state !== "running" || process.link !== "open");
}

/** Alice and Bob exist only while this page is open. A release that a reload has interrupted is repeated. */
function useReleaseOnLeave(isEmbedded: boolean): void {
  useEffect(() => {
    const release = (): void => void releaseTokens(isEmbedded);
    release();
    window.addEventListener("pagehide", release);
    return () => {
      window.removeEventListener("pagehide", release);
      release();
    };
  }, [isEmbedded]);
}

/** When the value last changed, monotonic milliseconds. */
function useChangeTime(value: string): number {
  const [change, setChange] = useState({ value, atMs: 0 });
  useEffect(() => setChange({ value, atMs: performance.now() }), [value]);
  return change.atMs;
}
