import type { ReactNode } from "react";
import { countOf } from "@/lib/contract";
import { Lane } from "./lane";
import { useEventFilter } from "./use-event-filter";

type Props = {
  readonly label: string;
  /** The totals by what they count, such as "incident". Those that are zero are left out. */
  readonly totals: Readonly<Record<string, number>>;
  readonly children: ReactNode;
};

/** A lane with events. The filter applies to them, so it says when some may be hidden. */
export function EventsLane({ label, totals, children }: Props): ReactNode {
  const { isFiltered } = useEventFilter();
  const counts = Object.entries(totals).flatMap(([noun, count]) => (count > 0 ? countOf(count, noun) : []));
  const lines = [...(counts.length > 0 ? counts : ["none"]), ...(isFiltered ? ["(filtered)"] : [])];
  return (
    <Lane
      label={<b className="font-semibold">{label}</b>}
      note={<span className="whitespace-pre-line">{lines.join("\n")}</span>}
      className="border-line border-b"
    >
      {children}
    </Lane>
  );
}
