import { type AuditEntry, BULK_ITEMS_MAX, type Cause, type CauseList, type Cluster } from "@/lib/api/contract";
import type { ViewContext } from "../context";
import type { LockRow } from "../list/row";
import type { LockStore } from "../lock-store";
import { type AdviceFacts, advise, shouldFinishForceExpire } from "./advice";
import { FollowedActions } from "./followed";
import { causesOf } from "./group";

const CAUSES_MAX = 50;
/** Locks that the list of causes names for each. */
const NAMED_MAX = 12;
/** To group a hundred thousand locks takes up to 0.3 s. From so many locks on, all pages share the result for this time, milliseconds. */
const MANY = 5000;
const SHARED_MS = 2000;
const PROBLEMS = { q: "is:problem", sort: "attention" } as const;

export type CausesNow = ReturnType<Causes["at"]>;

/** What needs attention, by its cause. */
export class Causes {
  readonly #store: LockStore;
  readonly #followed = new FollowedActions();
  #last: (ReturnType<typeof causesOf> & { readonly at: number }) | null = null;

  constructor(store: LockStore) {
    this.#store = store;
  }

  noteAction(entry: AuditEntry): void {
    this.#followed.note(entry);
  }

  at(cluster: Cluster, context: ViewContext, readFacts: (resource: string) => AdviceFacts) {
    const { readAt, now } = context;
    const locks = this.#store.rows.list(PROBLEMS, context);
    const forced = this.#store.forced.listRemaining(this.#store.rows.all);
    // Callers may wait for the database before they group, and a lock that has ended by then has no facts.
    const isListed = ({ isCurrent, resource }: LockRow): boolean => isCurrent || this.#store.rows.all.has(resource);
    const group = (itemsMax: number, causesMax: number): ReturnType<typeof causesOf> =>
      causesOf(locks.filter(isListed), cluster, {
        itemsMax,
        causesMax,
        now,
        adviseLock: (resource) => advise(readFacts(resource)),
        waits: this.#store.waits,
        unfinished: new Set(
          forced.filter(isListed).filter(({ resource }) => shouldFinishForceExpire(readFacts(resource))),
        ),
      });
    let complete: readonly Cause[] | undefined;
    return {
      /** Every lock of a listed cause. */
      listResources: (id: string): string[] => {
        complete ??= group(Number.POSITIVE_INFINITY, CAUSES_MAX).causes;
        return complete.find((cause) => cause.id === id)?.items.map(({ resource }) => resource) ?? [];
      },
      list: (): CauseList => {
        const { causes, total } = this.#grouped(locks.length + forced.length, now, () => group(NAMED_MAX, CAUSES_MAX));
        const followed = this.#followed.list(readAt, (resource) => this.#store.history.timelineOf(resource));
        const { confirmed, possible } = this.#store.rows.counters(context);
        return { readAt, causes, total, confirmed, possible, followed };
      },
      /** One cause, with as many of its locks as one action takes; null when it is over. */
      find: (id: string): Cause | null => {
        const all = group(BULK_ITEMS_MAX, Number.POSITIVE_INFINITY);
        return all.causes.find((cause) => cause.id === id) ?? null;
      },
    };
  }

  #grouped(lockCount: number, now: number, group: () => ReturnType<typeof causesOf>): ReturnType<typeof causesOf> {
    if (this.#last !== null && lockCount > MANY && now - this.#last.at < SHARED_MS) return this.#last;
    this.#last = { ...group(), at: now };
    return this.#last;
  }
}
