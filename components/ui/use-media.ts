import { useCallback, useSyncExternalStore } from "react";

/** A screen too narrow for a table: rows become cards. */
export function useIsNarrow(): boolean {
  return useMedia("(max-width: 767px)");
}

/** The reader wants nothing to move on its own. */
export function useReducedMotion(): boolean {
  return useMedia("(prefers-reduced-motion: reduce)");
}

/** True while the query matches; false on the server, which does not know. */
export function useMedia(query: string): boolean {
  const subscribe = useCallback(
    (listener: () => void) => {
      const list = window.matchMedia(query);
      list.addEventListener("change", listener);
      return () => list.removeEventListener("change", listener);
    },
    [query],
  );
  return useSyncExternalStore(
    subscribe,
    () => window.matchMedia(query).matches,
    () => false,
  );
}
