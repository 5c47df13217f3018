// Recognizes the libraries whose normal release would look like a mistake in a hand-written lock.

import { layoutsWith, type Recognition } from "@/lib/masters/layouts";
import { unescapeBytes } from "../parse/calls";

const LAYOUTS = layoutsWith([]);

/** Whether the library may release by setting a last TTL, as ShedLock does with `lockAtLeastFor`. */
export function releasesByTtl(key: string, value: string | undefined): boolean {
  return recognize(key, value)?.releasesByTtl === true;
}

/** Whether the process that queues a job acquires the lock and any worker deletes it, as with a Laravel unique job. */
export function isReleasedByWorker(key: string, value: string | undefined): boolean {
  return recognize(key, value)?.usage?.purpose === "unique";
}

/** The key and its value are as MONITOR prints them. */
function recognize(key: string, value: string | undefined): Recognition | undefined {
  if (value === undefined) return undefined;
  const sample = {
    key: unescapeBytes(key),
    type: "string",
    value: unescapeBytes(value),
    elements: null,
    hasExpiry: true,
  };
  return LAYOUTS.identify(sample)?.recognition;
}
