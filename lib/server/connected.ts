import type { Master } from "@/lib/masters";

/** After this time the console starts even if some masters are not connected, milliseconds. */
const CONNECT_MS_MAX = 1500;

/** Waits until every master is known, for `CONNECT_MS_MAX` at most. */
export function connected(masters: readonly Master[]): Promise<void> {
  return new Promise((resolve) => {
    const unsubscribes: (() => void)[] = [];
    const end = (): void => {
      clearTimeout(timer);
      for (const unsubscribe of unsubscribes) unsubscribe();
      resolve();
    };
    const timer = setTimeout(end, CONNECT_MS_MAX);
    const endIfUp = (): void => {
      if (masters.every(isKnown)) end();
    };
    unsubscribes.push(...masters.map((master) => master.onChange(endIfUp)));
    endIfUp();
  });
}

/** Whether a master answers, and the restart guard has told whether it may vote. */
function isKnown(master: Master): boolean {
  const { state, condition, quarantineReason } = master.status();
  const isBeingChecked = condition === "quarantined" && quarantineReason === null;
  return state === "loading" || (state === "up" && !isBeingChecked);
}
