"use client";

import { usePathname, useSearchParams } from "next/navigation";
import { useEffect, useState } from "react";
import { readStored, writeStored } from "@/lib/web";

const STORAGE_KEY = "redlock-console:page-before-present";

/** Records each page outside Present mode. The browser's history would not do: Present mode adds entries of its own. */
export function ExitPathRecorder(): null {
  const path = usePathname();
  const query = new URLSearchParams(useSearchParams());
  // Links add the cluster themselves.
  query.delete("cluster");
  const page = query.size === 0 ? path : `${path}?${query}`;
  // `/lab/SCENARIO` and `?present=1` only redirect, possibly into Present mode.
  const isSkipped = path === "/stage" || path.startsWith("/lab/") || query.has("present");
  useEffect(() => {
    if (!isSkipped) writeStored("sessionStorage", STORAGE_KEY, page);
  }, [page, isSkipped]);
  return null;
}

/** The page from which this tab entered Present mode, or the Overview. */
export function useExitPath(): string {
  const [path, setPath] = useState("/");
  useEffect(() => setPath(readStored("sessionStorage", STORAGE_KEY) ?? "/"), []);
  return path;
}
