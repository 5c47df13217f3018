"use client";

import { useSearchParams } from "next/navigation";
import { useEffect, useRef } from "react";
import { useZone, zoneChoice } from "@/lib/web";

/**
 * Keeps `?tz=utc` in the URL while times are shown in UTC, so that a copied link shows the same. Local time is not in the URL, since it
 * differs between users. When a link or the back button changes the parameter, the setting follows.
 */
export function ZoneInUrl() {
  // Not nuqs: it delays a change, and drops it if a navigation ends meanwhile.
  const params = useSearchParams();
  const zone = useZone();
  const seen = useRef(false);
  useEffect(() => {
    const isUtc = params.get("tz") === "utc";
    const isNew = isUtc && !seen.current;
    seen.current = isUtc;
    if (isUtc === (zone === "utc")) return;
    if (isNew) return zoneChoice.set("utc");
    const url = new URL(location.href);
    // `url.searchParams` would escape the readable names in the other parameters.
    const others = url.search
      .slice(1)
      .split("&")
      .filter((part) => part !== "" && !part.startsWith("tz="));
    url.search = (isUtc ? others : [...others, "tz=utc"]).join("&");
    history.replaceState(null, "", url);
  }, [params, zone]);
  return null;
}
