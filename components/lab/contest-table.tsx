import { useMemo } from "react";
import type { LabEvent } from "@/lib/contract";

type Contest = Extract<LabEvent, { readonly kind: "contest" }>;

/** Compares the contests of a crowd that have ended. */
export function ContestTable({ events }: { readonly events: readonly LabEvent[] }) {
  const contests = useMemo(() => events.filter((event) => event.kind === "contest"), [events]);
  if (contests.length === 0) return null;
  const longestMs = Math.max(1, ...contests.map(({ waitMs }) => waitMs.most));
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: a part that scrolls must be reachable by keyboard
    <section aria-label="Contention results" tabIndex={0} className="mt-4 overflow-x-auto">
      <table className="w-full min-w-[860px] border-collapse text-left text-[13px]">
        <caption className="mb-1 text-left text-mute">
          Results per configuration, each run for{" "}
          {contests[0] === undefined ? "" : (contests[0].tookMs / 1000).toFixed(1)}s. Wasted: votes and commands of
          failed attempts, including their cleanup.
        </caption>
        <thead>
          <tr className="border-line border-b">
            {[
              "Configuration",
              "Acquired",
              "Acquisitions per client",
              "Wait time",
              "Attempt time (p50)",
              "Wasted votes",
              "Wasted commands",
            ].map((title) => (
              <th key={title} scope="col" className="px-2 py-1 font-semibold">
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {contests.map((contest) => (
            <Row key={contest.name} contest={contest} longestMs={longestMs} />
          ))}
        </tbody>
      </table>
    </section>
  );
}

function Row({ contest, longestMs }: { readonly contest: Contest; readonly longestMs: number }) {
  const { name, wins, tries, splitTries, tryMs, besides, wastedVotes, commands, wastedCommands, waitMs, cutWaits } =
    contest;
  const won = wins.reduce((sum, each) => sum + each, 0);
  const each = won === 0 ? "no acquisitions" : `${(wastedVotes / won).toFixed(1)} per acquisition`;
  return (
    <tr className="border-line border-b align-top">
      <th scope="row" className="max-w-52 px-2 py-1.5 font-normal">
        {name}
      </th>
      <td className="px-2 py-1.5">
        <b className="font-semibold">{won}</b> of {tries} attempts, {splitTries} split
      </td>
      <td className="px-2 py-1.5">
        <WinBars wins={wins} />
        {Math.min(...wins)} to {Math.max(...wins)} each
      </td>
      <td className="px-2 py-1.5">
        <WaitBars {...waitMs} longestMs={longestMs} />
        p50 {Math.round(waitMs.median)}ms, max {Math.round(waitMs.most)}ms, {cutWaits} unfinished
      </td>
      <td className="px-2 py-1.5">
        {Math.round(tryMs)}ms, {besides.toFixed(1)} others in progress
      </td>
      <td className="px-2 py-1.5">
        <b className="font-semibold">{wastedVotes}</b>, {each}
      </td>
      <td className="px-2 py-1.5">
        <b className="font-semibold">{wastedCommands}</b> of {commands}
      </td>
    </tr>
  );
}

const HEIGHT = 20;

/** One bar for each client, most wins first. The text below contains the same. */
function WinBars({ wins }: { readonly wins: readonly number[] }) {
  const most = Math.max(1, ...wins);
  const sorted = wins.toSorted((a, b) => b - a);
  const bars = sorted.map((count, x) => `M${x + 0.1} ${HEIGHT}v${(-HEIGHT * count) / most}h0.8V${HEIGHT}z`);
  return (
    <svg
      aria-hidden
      viewBox={`0 0 ${sorted.length} ${HEIGHT}`}
      preserveAspectRatio="none"
      className="mb-0.5 block h-5 w-full max-w-36 border-line border-b"
    >
      <path d={bars.join("")} fill="var(--accent)" />
    </svg>
  );
}

type WaitProps = { readonly median: number; readonly most: number; readonly longestMs: number };

/** Median and longest wait, on the same scale for all contests. */
function WaitBars({ median, most, longestMs }: WaitProps) {
  return (
    <svg aria-hidden viewBox="0 0 100 8" preserveAspectRatio="none" className="mb-0.5 block h-2 w-full max-w-36">
      <rect width={(100 * most) / longestMs} height={8} fill="var(--edge)" fillOpacity={0.5} />
      <rect width={(100 * median) / longestMs} height={8} fill="var(--accent)" />
    </svg>
  );
}
