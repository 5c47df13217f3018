import { useEffect } from "react";
import { isSessionOver } from "@/lib/web";

/** Lets the browser ask before the page is closed, but never before the reload for another user. */
export function useWarningBeforeLeaving(isOn: boolean): void {
  useEffect(() => {
    if (!isOn) return;
    const warn = (event: BeforeUnloadEvent) => isSessionOver.get() || event.preventDefault();
    window.addEventListener("beforeunload", warn);
    return () => window.removeEventListener("beforeunload", warn);
  }, [isOn]);
}
