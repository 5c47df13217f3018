"use client";

import { useSearchParams } from "next/navigation";
import { useState } from "react";
import type { LabScenarioId } from "@/lib/api/contract";
import { useCluster } from "@/lib/web";
import { FailedState, LoadingState } from "../ui/states";
import styles from "./frame.module.css";
import { HandsOn } from "./hands-on";
import { Play } from "./play";
import { Wallboard } from "./wallboard";

/** One picture for a projector, the lab and a wallboard. */
export function StagePage() {
  const isWall = useSearchParams().get("wall") === "1";
  const cluster = useCluster();
  const [scenario, setScenario] = useState<LabScenarioId | null>(null);
  return (
    <div className={styles.stage} data-stage>
      {scenario !== null ? (
        <Play scenario={scenario} onLeave={() => setScenario(null)} />
      ) : cluster.kind === "loading" ? (
        <LoadingState what="nodes" />
      ) : cluster.kind === "failed" ? (
        <FailedState error={cluster.error} />
      ) : isWall ? (
        <Wallboard cluster={cluster.data} staleBecause={cluster.staleBecause} />
      ) : (
        <HandsOn cluster={cluster.data} staleBecause={cluster.staleBecause} onScenario={setScenario} />
      )}
    </div>
  );
}
