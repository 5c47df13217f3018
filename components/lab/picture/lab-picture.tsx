import { useMemo } from "react";
import type { LabRun } from "@/lib/contract";
import { findTokenOwners } from "../token-owner";
import { lanesOf, type Stretch } from "./lanes";
import { timelineOf } from "./timeline";

type Props = {
  /** At the playhead. */
  readonly run: LabRun;
  /** Including those after the playhead. */
  readonly events: LabRun["events"];
  readonly axis: Stretch;
};

/** The timeline of a run. The event log has the same content as text. */
export function LabPicture({ run, events, axis: { fromMs, untilMs } }: Props) {
  const owners = useMemo(() => findTokenOwners(events), [events]);
  const drawing = useMemo(() => timelineOf(lanesOf(run, owners), { fromMs, untilMs }), [run, owners, fromMs, untilMs]);
  const { width, height, summary, marks } = drawing;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a part that scrolls must be reachable by keyboard
    <section className="overflow-x-auto" aria-label="Run timeline" tabIndex={0}>
      <svg viewBox={`0 0 ${width} ${height}`} role="img" aria-label={summary} className="block w-full min-w-[860px]">
        {marks}
      </svg>
    </section>
  );
}
