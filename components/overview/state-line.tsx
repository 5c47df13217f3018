import { TriangleAlert } from "lucide-react";
import { type Cluster, countOf, SEVERITY } from "@/lib/contract";
import type { LockPage } from "@/lib/web";
import { AcquireButton } from "../locks/acquire/acquire-dialog";
import { REVIEW_PATH } from "../locks/possible-locks";
import { VERDICT_LOOKS } from "../locks/verdicts";
import { QuorumWords } from "../nodes/quorum-pips";
import { Link } from "../ui/link";
import { NodeTiles } from "./node-tiles";

/** Votes of the nodes, and locks by verdict. @param page null before the locks are known */
export function StateLine({ cluster, page }: { readonly cluster: Cluster; readonly page: LockPage | null }) {
  return (
    <section
      aria-label="State"
      className="flex flex-wrap items-center gap-x-5 gap-y-2 rounded-xl border border-line bg-panel px-3 py-2.5 shadow-card"
    >
      <NodeTiles cluster={cluster} />
      <div className="min-w-full flex-1 sm:min-w-60 text-[13px]">
        <QuorumWords cluster={cluster} className="text-[15px]" />
      </div>
      {page !== null && <Counts page={page} />}
      <div className="ml-auto">
        <AcquireButton>Acquire</AcquireButton>
      </div>
    </section>
  );
}

function Counts({ page }: { readonly page: LockPage }) {
  const { confirmed: total, possible, problems } = page;
  // Stuck locks and locks without a TTL also have the verdict "held", so that count would read as an all-clear.
  const verdicts = SEVERITY.filter((verdict) => verdict !== "free" && (verdict !== "held" || problems === 0));
  const counts = [
    { word: "with issues", text: "text-risk", icon: TriangleAlert, count: problems, query: "is:problem" },
    ...verdicts.map((verdict) => ({
      ...VERDICT_LOOKS[verdict],
      count: page.confirmedCounts[verdict],
      query: `verdict:${verdict}${possible > 0 ? "&show=confirmed" : ""}`,
    })),
  ].filter(({ count }) => count > 0);
  return (
    <div>
      <p className="font-semibold text-[15px]">
        <Link
          href={possible > 0 ? "/locks?show=confirmed" : "/locks"}
          className="inline-flex min-h-6 items-center underline-offset-4 hover:underline"
        >
          {countOf(total, possible > 0 ? "confirmed lock" : "lock")}
        </Link>
      </p>
      <ul className="-ml-1 flex flex-wrap">
        {counts.map(({ word, text, icon: Icon, count, query }) => (
          <li key={query}>
            <Link
              href={`/locks?q=${query}`}
              className={`inline-flex min-h-6 items-center gap-1 rounded-md px-1 font-semibold text-[13px] underline-offset-4 hover:underline ${text}`}
            >
              <Icon aria-hidden className="size-3.5" />
              {count.toLocaleString("en-US")} {word}
            </Link>
          </li>
        ))}
        {possible > 0 && (
          <li>
            <Link
              href={REVIEW_PATH}
              className="inline-flex min-h-6 items-center px-1 align-top font-semibold text-[13px] text-mute underline-offset-4 hover:underline"
            >
              {countOf(possible, "possible lock")}
            </Link>
          </li>
        )}
      </ul>
    </div>
  );
}
