import { matchSilencedLocks } from "@/lib/contract";
import type { Problem, Silence, StoredAlert } from "./state";

const RESOURCES_MAX = 12;

/** Whether a silence of all alerts, of this type of alert or of this very alert applies. */
export function isAlertSilenced(alert: StoredAlert, silences: readonly Silence[]): boolean {
  return silences.some(({ cause, node }) => node === null && [null, alert.cause, alert.id].includes(cause));
}

/** The locks of an alert. It is silenced only when every one of them is. */
export function describeScope(
  locks: readonly { readonly resource: string }[],
  isCovered: (name: string) => boolean,
): Problem["scope"] {
  return {
    resources: locks.slice(0, RESOURCES_MAX).map(({ resource }) => resource),
    count: locks.length,
    isSilenced: locks.length > 0 && locks.every(({ resource }) => isCovered(resource)),
  };
}

/** For display: also reflects silences that began or ended since the alert was last observed. */
export function areLocksSilenced({ scope }: StoredAlert, silences: readonly Silence[]): boolean {
  if (scope === undefined || scope.count === 0) return false;
  const { resources, count, isSilenced } = scope;
  return resources.every(matchSilencedLocks(silences)) && (resources.length === count || isSilenced);
}
