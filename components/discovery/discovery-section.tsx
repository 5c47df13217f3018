"use client";

import { RefreshCw } from "lucide-react";
import type { DiscoveryAnswer } from "@/lib/contract";
import { type DiscoveryState, useDiscovery, useForbiddenReason } from "@/lib/web";
import { LocksHeader } from "../locks/locks-header";
import { Button } from "../ui/button";
import { Panel } from "../ui/panel";
import { FailedState } from "../ui/states";
import { DiscoveryResult } from "./discovery-result";
import { ReviewPanel } from "./review-panel";

/** The review of possible locks, and a sample of the other keys. */
export function DiscoverySection() {
  const state = useDiscovery();
  const { answer, isRunning, error } = state;
  const isLimited = useForbiddenReason("operator", null) !== null;
  return (
    <div className="grid gap-4">
      <LocksHeader current="/discovery" />
      <ReviewPanel />
      <Panel title="Other keys" aside={<SampleButton state={state} />}>
        <p className="text-mute">
          If a lock is not listed at all, sample the keys and mark its group. Read-only; values are not shown.
          {isLimited && " You see only listed locks and the keys that you have permission to search."}
        </p>
      </Panel>
      <p role="status" className={isRunning ? "rounded-xl border border-line bg-panel px-4 py-3" : "sr-only"}>
        {isRunning && "Sampling about 2,000 keys per node…"}
        {!isRunning && answer !== null && summaryOf(answer)}
      </p>
      {error !== null && (
        <FailedState error={error}>
          {answer !== null && <p className="mt-1">Showing the previous sample.</p>}
        </FailedState>
      )}
      {answer !== null && <DiscoveryResult answer={answer} />}
    </div>
  );
}

function summaryOf({ groups }: DiscoveryAnswer): string {
  const locks = groups.filter(({ looksLikeLock }) => looksLikeLock !== "no").length;
  return `Sampled: ${locks} of ${groups.length} key groups look like locks.`;
}

function SampleButton({ state }: { readonly state: DiscoveryState }) {
  const { answer, isRunning, sample } = state;
  return (
    <Button size="small" disabledReason={isRunning ? "sampling" : null} onClick={sample}>
      <RefreshCw aria-hidden className={isRunning ? "size-4 motion-safe:animate-spin" : "size-4"} />
      {answer === null ? "Sample keys" : "Sample again"}
    </Button>
  );
}
