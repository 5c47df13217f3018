import type { History } from "@/lib/contract";
import { useZone } from "@/lib/web";
import { ClockTime } from "../ui/clock-time";
import { Lanes } from "./lanes";
import { LAYERS } from "./locks-lane";
import { MomentPanel } from "./moment-panel";
import { timeScaleOf } from "./time-axis";
import { useRange } from "./use-range";

/** The chart, and the state at the chosen moment. */
export function Timeline({ history }: { readonly history: History }) {
  const { at } = useRange();
  const scale = timeScaleOf(history, useZone());
  return (
    <section aria-label="Timeline" className="relative rounded-xl border border-line bg-panel">
      <Lanes history={history} scale={scale} />
      <div className="sr-only">
        <CountsTable locks={history.locks} />
      </div>
      {at !== null && at >= history.from && at <= history.to && <MomentPanel at={at} />}
    </section>
  );
}

/** Rows, so that the table can be read out. */
const ROWS_MAX = 24;

/** The number of locks over time, for screen readers: the chart is hidden from them, and the events have the rest of it. */
function CountsTable({ locks }: Pick<History, "locks">) {
  const every = Math.max(1, Math.ceil(locks.length / ROWS_MAX));
  return (
    <table>
      <caption>Locks over time</caption>
      <thead>
        <tr>
          <th scope="col">Time</th>
          {LAYERS.map(({ name, look }) => (
            <th key={name} scope="col">
              {look.word}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {locks
          .filter((_, index) => index % every === 0)
          .map((counts) => (
            <tr key={counts.at}>
              <th scope="row">
                <ClockTime at={counts.at} />
              </th>
              {LAYERS.map(({ name }) => (
                <td key={name}>{counts[name]}</td>
              ))}
            </tr>
          ))}
      </tbody>
    </table>
  );
}
