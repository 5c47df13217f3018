import { Store, useStore } from "../browser/store";

/** Set when the server refuses this page's session, until the page's user has logged in again. */
export const isSessionOver = new Store(() => false);

export function useIsSessionOver(): boolean {
  return useStore(isSessionOver, false);
}
