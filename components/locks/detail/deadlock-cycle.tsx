import { ArrowDown, ChevronRight } from "lucide-react";
import type { ReactNode } from "react";
import type { Blocker, Blocking } from "@/lib/contract";
import { ClientIdentity, LockLink } from "../../clients/client-identity";

/** The locks whose holders wait in a circle that includes the first lock's holder; empty if there is none. */
export function findCycle({ locks }: Blocking): readonly Blocker[] {
  const path: Blocker[] = [];
  for (const lock of locks) {
    path.length = lock.depth;
    path.push(lock);
    // The holder may be awaited for another of its locks than the first.
    if (lock.state === "cycle" && lock.client?.id === locks[0]?.client?.id) return [lock, ...path.slice(1, -1)];
  }
  return [];
}

/** One step per lock, and an arrow from the last back to the first. */
export function DeadlockCycle({ cycle }: { readonly cycle: readonly Blocker[] }): ReactNode {
  return (
    <div className="relative max-w-xl pl-7 text-[13px]">
      <span aria-hidden className="absolute top-4 bottom-2.5 left-1 w-5 rounded-l-xl border-2 border-bad border-r-0" />
      <ChevronRight aria-hidden strokeWidth={3} className="absolute top-[9px] left-3.5 size-4 text-bad" />
      <ol aria-label="Deadlock cycle">
        {cycle.map((lock, index) => (
          <li key={lock.id}>
            <div className="flex flex-wrap items-baseline gap-x-2 rounded-lg border border-line bg-panel px-2.5 py-1">
              <LockLink lock={lock} />
              <span className="text-mute">held by</span>
              {lock.client !== null && <ClientIdentity client={lock.client} />}
            </div>
            {index < cycle.length - 1 ? (
              <p className="flex items-center gap-1 pl-2 text-mute leading-6">
                <ArrowDown aria-hidden strokeWidth={3} className="size-4 text-bad" />
                which waits for
              </p>
            ) : (
              <p className="pt-0.5 pl-1 text-mute leading-5">which waits for the first lock</p>
            )}
          </li>
        ))}
      </ol>
    </div>
  );
}
