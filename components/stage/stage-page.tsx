"use client";

import { useSearchParams } from "next/navigation";
import { useState } from "react";
import type { LabScenarioId } from "@/lib/contract";
import { useCluster } from "@/lib/web";
import { useChoice } from "../lab/controls/use-choice";
import { FailedState, LoadingState } from "../ui/states";
import styles from "./frame.module.css";
import { FreePlay } from "./free-play";
import { Play } from "./play";
import { Wallboard } from "./wallboard";

/** Present mode: Alice and Bob, a lab scenario, or the wallboard. */
export function StagePage() {
  const params = useSearchParams();
  const isWall = params.get("wall") === "1";
  const cluster = useCluster();
  const setQuery = useChoice()[1];
  const [shouldStart, setShouldStart] = useState(false);
  const start = (scenario: LabScenarioId): void => {
    setShouldStart(true);
    void setQuery({ scenario }, { clearOnDefault: false });
  };
  const leave = (): void => {
    setShouldStart(false);
    void setQuery(null);
  };
  return (
    <div className={styles.stage} data-stage>
      {params.has("scenario") || params.has("run") ? (
        <Play shouldStart={shouldStart} onLeave={leave} />
      ) : cluster.kind === "loading" ? (
        <LoadingState what="nodes" />
      ) : cluster.kind === "failed" ? (
        <FailedState error={cluster.error} />
      ) : isWall ? (
        <Wallboard cluster={cluster.data} staleBecause={cluster.staleBecause} />
      ) : (
        <FreePlay cluster={cluster.data} staleBecause={cluster.staleBecause} onScenario={start} />
      )}
    </div>
  );
}
