import { type AuditEntry, BULK_ITEMS_MAX, type Cause, type CauseList, type Cluster } from "@/lib/contract";
import type { ViewContext } from "../context";
import type { LockRow } from "../list/row";
import type { LockStore } from "../lock-store";
import { type AdviceFacts, advise, shouldFinishForceExpire } from "./advice";
import { FollowedActions } from "./followed";
import { type Issue, listIssues } from "./group";

const CAUSES_MAX = 50;
/** Locks that the list of causes names for each. */
const NAMED_MAX = 12;
/** To group a hundred thousand locks takes up to 0.3 s. From so many locks on, all pages share the result for this time, milliseconds. */
const MANY = 5000;
const SHARED_MS = 2000;
const PROBLEMS = { q: "is:problem", sort: "attention" } as const;

type FirstCauses = Pick<CauseList, "causes" | "total">;

export type CausesNow = ReturnType<Causes["at"]>;

/** What needs attention, by its cause. */
export class Causes {
  readonly #store: LockStore;
  readonly #followed = new FollowedActions();
  #last: (FirstCauses & { readonly at: number }) | null = null;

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
    const group = (): Issue[] =>
      listIssues(locks.filter(isListed), cluster, {
        now,
        adviseLock: (resource) => advise(readFacts(resource)),
        waits: this.#store.waits,
        unfinished: new Set(
          forced.filter(isListed).filter(({ resource }) => shouldFinishForceExpire(readFacts(resource))),
        ),
      });
    return {
      /** Every issue, most urgent first. */
      all: group,
      list: (): CauseList => {
        const { causes, total } = this.#grouped(locks.length + forced.length, now, group);
        const followed = this.#followed.list(readAt, (resource) => this.#store.history.timelineOf(resource));
        const { confirmed, possible } = this.#store.rows.counters(context);
        return { readAt, causes, total, confirmed, possible, followed };
      },
      /** One cause, with as many of its locks as one action takes; null when it is over. */
      find: (id: string): Cause | null =>
        group()
          .find((issue) => issue.id === id)
          ?.describe(BULK_ITEMS_MAX) ?? null,
    };
  }

  #grouped(lockCount: number, now: number, group: () => Issue[]): FirstCauses {
    if (this.#last !== null && lockCount > MANY && now - this.#last.at < SHARED_MS) return this.#last;
    const issues = group();
    const causes = issues.slice(0, CAUSES_MAX).map((issue) => issue.describe(NAMED_MAX));
    this.#last = { causes, total: issues.length, at: now };
    return this.#last;
  }
}
