import type { History } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { useLastDay } from "@/lib/web";
import styles from "./wall.module.css";

const HOURS = [24, 18, 12, 6, 0];
const HOUR_MS = 60 * 60 * 1000;

/** Whether locks could be taken in the last 24 hours. */
export function DayStrip() {
  const { data: history } = useLastDay();
  if (history === undefined) return null;
  const parts = partsOf(history);
  const time = new Intl.DateTimeFormat("en-GB", { hour: "2-digit", minute: "2-digit" });
  return (
    <div className={styles.day}>
      <p className={styles.hours}>
        <span>Outages, last 24h</span>
        {parts.some(({ look }) => look === "unknown") && <span>Hatched: no data</span>}
      </p>
      <div className={styles.strip} role="img" aria-label={`Last 24 hours. ${history.summary}`}>
        {parts.map(({ look, from, share }) => (
          <i
            key={from}
            data-look={look}
            style={{ left: `min(${100 * from}%, 100% - 2px)`, width: `${100 * share}%` }}
          />
        ))}
      </div>
      <p className={styles.hours}>
        {HOURS.map((hours) => (
          <span key={hours}>{hours === 0 ? "now" : time.format(history.to - hours * HOUR_MS)}</span>
        ))}
      </p>
    </div>
  );
}

/** Parts of the range, as shares of its length. */
function partsOf({ quorum, from, to }: History) {
  return quorum.map(({ at, voting, n }, index) => {
    const until = quorum[index + 1]?.at ?? to;
    const spare = voting === null ? null : voting - quorumOf(n);
    const look = spare === null ? "unknown" : spare < 0 ? "halted" : spare === 0 && n > 1 ? "fragile" : "working";
    return { look, from: (at - from) / (to - from), share: (until - at) / (to - from) };
  });
}
