"use client";

import { RefreshCw, Search } from "lucide-react";
import type { DiscoveryAnswer } from "@/lib/contract";
import { type DiscoveryState, useDiscovery, useForbiddenReason } from "@/lib/web";
import { LocksHeader } from "../locks/locks-header";
import { Button } from "../ui/button";
import { EmptyState, FailedState } from "../ui/states";
import { DiscoveryResult } from "./discovery-result";

/** Samples the keys of the nodes and shows which of them look like locks. */
export function DiscoverySection() {
  const state = useDiscovery();
  const { answer, isRunning, error } = state;
  const isLimited = useForbiddenReason("operator", null) !== null;
  return (
    <div className="grid gap-4">
      <LocksHeader current="/discovery">
        <SampleButton state={state} />
      </LocksHeader>
      <p className="text-mute">
        Samples keys, groups them by name and type, and identifies likely locks. Read-only; values are not shown.
        {isLimited && " You see only listed locks and the keys that you have permission to search."}
      </p>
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
      {answer === null && (
        <div className="rounded-xl border border-line bg-panel">
          <EmptyState icon={<Search />} title="No sample yet">
            Sample keys, then mark each group as locks or not locks.
          </EmptyState>
        </div>
      )}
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
    <Button
      look={answer === null ? "primary" : "plain"}
      disabledReason={isRunning ? "sampling" : null}
      onClick={sample}
    >
      <RefreshCw aria-hidden className={isRunning ? "size-4 motion-safe:animate-spin" : "size-4"} />
      {answer === null ? "Sample keys" : "Sample again"}
    </Button>
  );
}
