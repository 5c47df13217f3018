"use client";

import { ArrowLeft } from "lucide-react";
import { type LockDetail, readableKey } from "@/lib/api/contract";
import { type Timed, useLock } from "@/lib/web";
import { CopyButton, CopyView } from "../../ui/copy-button";
import { Link } from "../../ui/link";
import { Panel } from "../../ui/panel";
import { Loaded } from "../../ui/states";
import { HoldTrend } from "./hold-trend";
import { LockActions } from "./lock-actions";
import { LockEvidence } from "./lock-evidence";
import { LockHeadline } from "./lock-headline";
import { LockNotes } from "./lock-notes";
import { NextChance } from "./next-chance";
import { NodeMatrix } from "./node-matrix";
import { Timeline } from "./timeline";
import { TwoClocks } from "./two-clocks";

/** The page of one lock, also if it is free. */
export function LockSection({ id, resource }: { readonly id: string; readonly resource: string }) {
  const state = useLock(id);
  return (
    <div className="grid gap-4">
      <div>
        <Link
          href="/locks"
          className="inline-flex min-h-6 items-center gap-1 text-[13px] text-mute underline-offset-4 hover:text-ink hover:underline"
        >
          <ArrowLeft aria-hidden className="size-3.5" />
          All locks
        </Link>
        <div className="mt-1 flex flex-wrap items-start justify-between gap-x-6 gap-y-3">
          <div className="flex min-w-0 flex-wrap items-center gap-x-4 gap-y-1">
            <h1 className="min-w-0 break-all font-mono font-semibold text-[20px]">
              {readableKey(resource)} <CopyButton text={resource} what="resource" />
            </h1>
            {state.kind === "ready" && <CopyView value={state.data} />}
          </div>
          {state.kind === "ready" && <LockActions lock={state.data} />}
        </div>
      </div>
      <Loaded state={state} what="lock">
        {(lock) => <LockLook lock={lock} />}
      </Loaded>
    </div>
  );
}

function LockLook({ lock }: { readonly lock: Timed<LockDetail> }) {
  return (
    <>
      <LockHeadline lock={lock} />
      <div className="grid items-stretch gap-4 lg:grid-cols-[1.4fr_1fr]">
        <Panel title="Time left">
          <TwoClocks lock={lock} />
        </Panel>
        <Panel title="Observations">
          <LockEvidence lock={lock} />
        </Panel>
      </div>
      <Panel title="Node by node">
        <NextChance lock={lock} />
        <NodeMatrix lock={lock} />
      </Panel>
      <HoldTrend id={lock.id} />
      <Panel title="Notes">
        <LockNotes lock={lock} />
      </Panel>
      <Panel title="History">
        <Timeline lock={lock} />
      </Panel>
    </>
  );
}
