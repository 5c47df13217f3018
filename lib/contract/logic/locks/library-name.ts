import type { LockState } from "../../schemas/locks/answers";

type Library = Pick<NonNullable<LockState["layout"]>, "id" | "label" | "confidence">;

/** The package whose engine the API's labels call "this engine". */
export const OWN_LIBRARY = { id: "redlock4j", name: "redlock-console" } as const;

/** By layout ID, where the label does not fit a column. Null if it names no library, or several share the format. */
const NAMES: ReadonlyMap<string, string | null> = new Map([
  [OWN_LIBRARY.id, null],
  ["distributed-lock-net-readers", "DistributedLock readers"],
  ["distributed-lock-net-semaphore", "DistributedLock (.NET)"],
  ["distributed-lock-net-writer-waiting", "DistributedLock waiter"],
  ["laravel-job", "Laravel job lock"],
  ["laravel-schedule-run", "Laravel onOneServer"],
  ["redis-semaphore-semaphore", "redis-semaphore"],
  ["redisson-permits", "Redisson permits"],
  ["redlock-hex", null],
  ["redlock-key", null],
  ["redlock-universal-lean", "redlock-universal"],
  ["redlock-universal-metadata", "redlock-universal"],
  ["redlock-unknown", null],
  ["redlock4j-permit", "redlock4j permit"],
  ["resque", "Resque lock"],
]);

/** The library whose format a lock has. A weak match says nothing about its writer, and gives null. */
export function nameLibrary(library: Library | null): string | null {
  if (library === null || library.confidence === "possible") return null;
  const name = NAMES.get(library.id);
  return name === undefined ? library.label : name;
}

/** The library's name in a list, where "like" marks a guess. */
export function describeLibrary(library: Library | null): string | null {
  const name = nameLibrary(library);
  return name === null || library?.confidence === "certain" ? name : `like ${name}`;
}
