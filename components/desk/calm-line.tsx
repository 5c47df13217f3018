import { CircleCheck } from "lucide-react";
import type { Cluster } from "@/lib/api/contract";
import { formatRoundTrip, type LockPage, presetCounts, useIncidents } from "@/lib/web";
import { ClockTime } from "../ui/clock-time";

/** One line while nothing needs attention, with the numbers that show it. */
export function CalmLine({ cluster, page }: { readonly cluster: Cluster; readonly page: LockPage | null }) {
  const { data: incidents } = useIncidents();
  const slowest = Math.max(...cluster.nodes.map(({ roundTripMs }) => roundTripMs ?? 0));
  const locks = page === null ? 0 : presetCounts(page).all;
  const latest = incidents?.incidents.find(({ kind }) => kind === "double_holder");
  return (
    <section aria-label="Nothing needs you" className="rounded-xl border border-line bg-panel px-4 py-4 shadow-card">
      <p className="flex items-center gap-2 font-semibold text-[17px] text-ok">
        <CircleCheck aria-hidden className="size-5" />
        Nothing needs you
      </p>
      <p className="mt-1">
        {locks === 0
          ? "No lock is held"
          : `${locks.toLocaleString("en-US")} ${locks === 1 ? "lock" : "locks"}, none flagged`}
        . {cluster.voting} of {cluster.n} nodes vote, the slowest replies in {formatRoundTrip(slowest)}.
        {incidents !== undefined && (
          <>
            {" "}
            {latest === undefined ? "No lock with two holders since " : "Last possible overlap: "}
            <ClockTime at={latest?.at ?? incidents.since} />.
          </>
        )}
      </p>
    </section>
  );
}
