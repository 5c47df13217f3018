import { BULK_ITEMS_MAX, type Cluster, type Issue, type IssueList } from "@/lib/contract";
import { toEpoch, type ViewContext } from "../../observe/context";
import { advise } from "../assess/advice";
import { diagnose } from "../assess/diagnose";
import type { Assessment, LockFacts } from "../assess/facts";
import { findPendingAlert, isAlerting } from "../assess/pending-alert";
import { countWaiting } from "../lock-state";
import type { LockStore } from "../lock-store";
import type { LockRow } from "../rows/row";
import { NAMED_MAX } from "../rows/traits";
import { listActionOutcomes, summarizeActions } from "./action-outcomes";
import { type GroupedIssue, listIssues } from "./group";
import { IssueAges } from "./issue-ages";
import { describeLostVotes } from "./lost-votes";

const ISSUES_MAX = 50;

export type IssuesNow = ReturnType<Issues["at"]>;

/** Computes the cluster's current issues from the lock store. */
export class Issues {
  readonly #store: LockStore;
  readonly #ages = new IssueAges();

  constructor(store: LockStore) {
    this.#store = store;
  }

  at(cluster: Cluster, context: ViewContext) {
    const { readAt, now } = context;
    const store = this.#store;
    const nodes = cluster.nodes.map(({ id }) => id);
    // A free lock can have an issue because of its earlier holds, which no change of a key announces.
    store.freeLocks.assessAll(nodes, context);
    const hasExposedLocks = store.rows.groups.hasExposed();
    const inspect = ({ resource, states }: LockRow, showsAddresses = false): [LockFacts, Assessment] => {
      // An issue is described on demand, when its lock may have left the list.
      const { facts, assessment } = store.inspector.inspect(
        resource,
        context,
        store.rows.all.get(resource)?.states ?? states,
      );
      return [{ ...facts, hasExposedLocks, ...(showsAddresses && { showsAddresses }) }, assessment];
    };
    const group = (): GroupedIssue[] =>
      listIssues(store.rows.groups.list(), cluster, {
        now,
        ages: this.#ages,
        toEpoch: (at) => toEpoch(at, context),
        adviseLock: (lock, showsAddresses) => advise(...inspect(lock, showsAddresses)),
        diagnose: (lock) => diagnose(...inspect(lock)),
        findPendingAlert(lock) {
          const [facts, assessment] = inspect(lock);
          // The alert may have become due since the row was made.
          return findPendingAlert(facts, assessment) ?? (isAlerting(facts) ? { inMs: 0 } : undefined);
        },
        findLostVotes: (troubled, itemsMax) => describeLostVotes(troubled, store.rows.groups.list(), itemsMax),
        countWaiting: ({ resource, waiting, fingerprint, firstSeenAt, states, client }) =>
          countWaiting(
            {
              resource,
              waiting,
              trace: store.traces.find(resource, fingerprint, firstSeenAt),
              holder: client && (context.clients?.findHolder(fingerprint, states) ?? null),
            },
            context,
          ),
      });
    return {
      /** Every issue, most urgent first. */
      all: group,
      list: (): Omit<IssueList, "gaps"> => {
        const issues = group();
        const causes = issues.slice(0, ISSUES_MAX).map((issue) => issue.describe(NAMED_MAX));
        const outcomes = [...store.holds.listActedOn()].flatMap((name) =>
          listActionOutcomes(store.holds.listStates(name), store.rows.all.get(name)?.states, context),
        );
        // What became of the locks on which operators have acted.
        const followed = summarizeActions(outcomes, now, (at) => toEpoch(at, context));
        const { confirmed, possible } = store.rows.counters();
        // These are confirmed locks, which every role may see.
        const older = store.rows.groups.list().filter(({ first }) => first.isOlderThanConsole);
        const olderThanConsole = older.reduce((sum, { size }) => sum + size, 0);
        return { readAt, causes, total: issues.length, confirmed, possible, olderThanConsole, followed };
      },
      /** One issue, with as many of its locks as one action takes; null when it is over. */
      find: (id: string): Issue | null =>
        group()
          .find((issue) => issue.id === id)
          ?.describe(BULK_ITEMS_MAX) ?? null,
    };
  }
}
