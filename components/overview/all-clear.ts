import type { Cluster } from "@/lib/contract";

interface AllClear {
  readonly isClear: boolean;
  readonly title: string;
}

/**
 * What an empty issue list means. It is an all-clear only when the rules are loaded, every possible lock is reviewed and every key is read.
 *
 * @param possible number of possible locks
 */
export function assessAllClear({ databaseOutage, reading }: Cluster, possible: number): AllClear {
  if (databaseOutage?.rulesLoaded === false) return { isClear: false, title: "Rules not loaded" };
  if (possible > 0) return { isClear: false, title: "Review needed" };
  if (!reading.complete) return { isClear: false, title: "Scan incomplete" };
  return { isClear: true, title: "No issues" };
}
