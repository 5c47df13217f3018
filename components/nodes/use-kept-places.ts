import { useMemo, useRef } from "react";
import type { LockState } from "@/lib/contract";

type Row = Pick<LockState, "id" | "status">;

/** The first `count` locks, where each keeps its row among those of its status, followed by the others. */
export function useKeptPlaces<Lock extends Row>(locks: readonly Lock[], count: number): readonly Lock[] {
  const before = useRef<readonly Lock[]>([]);
  return useMemo(() => {
    const first = locks.slice(0, count);
    const kept = first.map(({ status }, place) =>
      first.find((lock) => lock.id === before.current[place]?.id && lock.status === status),
    );
    const others = first.filter((lock) => !kept.includes(lock));
    const takeNext = ({ status }: Row): Lock[] =>
      others.splice(
        others.findIndex((lock) => lock.status === status),
        1,
      );
    before.current = first.flatMap((lock, place) => kept[place] ?? takeNext(lock));
    return [...before.current, ...locks.slice(count)];
  }, [locks, count]);
}
