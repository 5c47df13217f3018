import type { LockState } from "@/lib/contract";

/** Whether the lock is taken and freed all the time. The end of any other issue should give its room back. */
export function isBusyLock({ severity, status }: Pick<LockState, "severity" | "status">): boolean {
  return severity === null || status === "expiring" || status === "crash_loop";
}

/**
 * A ref for an element that may grow, but shrinks only when the window changes. A busy lock has more to say while it is
 * held than while it is free, which would move the rest of its page at every hold.
 */
export function keepHeight(element: HTMLElement | null): (() => void) | undefined {
  if (element === null) return undefined;
  const keep = (): void => {
    element.style.minHeight = `${element.getBoundingClientRect().height}px`;
  };
  const reset = (): void => {
    element.style.minHeight = "";
    keep();
  };
  const observer = new ResizeObserver(keep);
  observer.observe(element);
  window.addEventListener("resize", reset);
  return () => {
    observer.disconnect();
    window.removeEventListener("resize", reset);
    element.style.minHeight = "";
  };
}
