"use client";

import { cloneElement, type ReactElement, useEffect } from "react";
import { Store, useStore } from "@/lib/web";

const current = new Store<ReactElement | null>(() => null);
let opened = 0;

/** Shows a dialog in place of the one that is open. It belongs to the shell, so its result outlives the row or button that opened it. */
export function openOverlay(dialog: ReactElement): void {
  opened += 1;
  // A new key, so that it takes over no input from a dialog of the same type.
  current.set(cloneElement(dialog, { key: opened }));
}

export function closeOverlay(): void {
  current.set(null);
}

export function useOverlay(): ReactElement | null {
  return useStore(current, null);
}

/** The open dialog. The browser's Back button closes it. */
export function Overlay(): ReactElement | null {
  useEffect(() => {
    window.addEventListener("popstate", closeOverlay);
    return () => window.removeEventListener("popstate", closeOverlay);
  }, []);
  return useOverlay();
}
