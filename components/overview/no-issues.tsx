import { CircleCheck, CircleQuestionMark } from "lucide-react";
import type { ReactNode } from "react";
import { type Cluster, countOf } from "@/lib/contract";
import { RefusedKeysButton } from "../locks/trace/refused-keys";
import { assessAllClear } from "./all-clear";

type Props = {
  readonly cluster: Cluster;
  readonly confirmed: number;
  readonly possible: number;
  /** False where the notice below it does. */
  readonly offersTrace: boolean;
};

/** Shown while there are no issues. */
export function NoIssues({ cluster, confirmed, possible, offersTrace }: Props): ReactNode {
  const { isClear, title } = assessAllClear(cluster, possible);
  const Icon = isClear ? CircleCheck : CircleQuestionMark;
  const locks = countOf(confirmed, possible > 0 ? "confirmed lock" : "lock");
  return (
    <section aria-label={title} className="flex flex-wrap items-center gap-x-4 gap-y-1 px-1 text-mute">
      <h2 className={`flex items-center gap-1.5 font-semibold text-[15px] ${isClear ? "text-ok" : "text-ink"}`}>
        <Icon aria-hidden className="size-4" />
        {title}
      </h2>
      <p>{confirmed > 0 ? `${locks}, none flagged` : isClear ? "No locks held" : `${locks} so far`}</p>
      {offersTrace && !cluster.demonstration.available && <RefusedKeysButton size="small" />}
    </section>
  );
}
