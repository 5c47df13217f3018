import { type ExpressionBuilder, type SqlBool, sql } from "kysely";
import { EVERY_KEY, HIDDEN_TARGET, type HistoryEvent, namesHiddenKey } from "@/lib/contract";
import type { Store, Tables } from "@/lib/database";
import { type ActionFilter, matchesActionFilter, selectMatchingResource } from "../audit/action-filter";
import { DESCRIBED_ACTIONS, describeSubject } from "./action-subject";

/** Actions that are listed one by one. */
const ACTIONS_MAX = 500;

/** The matching actions, newest first. Those beyond `ACTIONS_MAX` are only counted, per period of `stepMs`. */
export async function actionEvents(
  store: Store,
  filter: ActionFilter,
  stepMs: number,
): Promise<readonly HistoryEvent[]> {
  const { database, ownRows } = store;
  const rows = await database
    .selectFrom("actions")
    .select(["at", "correlation_id as id", "action", "target", "person as actor", "reason", "outcome"])
    .select((build) => furtherResources(build).as("others"))
    .select((build) => sql<string | null>`${selectMatchingResource(build, filter)}`.as("match"))
    // Matched in SQL, because the details of a bulk action are large. Quotes in users' text are escaped and cannot match.
    .select((build) => build("details", "like", '%"emergency":true%').as("isEmergency"))
    .select(IS_FINISH.as("isFinish"))
    .select((build) =>
      build.case().when("action", "in", DESCRIBED_ACTIONS).then(build.ref("details")).end().as("details"),
    )
    .where((build) => matchesActionFilter(build, ownRows(), filter))
    .where(isLastEntry)
    .orderBy("at", "desc")
    .orderBy("seq", "desc")
    .limit(ACTIONS_MAX)
    .execute();
  const events = rows.map(({ others, match, isEmergency, isFinish, details: json, ...row }): HistoryEvent => {
    const details = json === null ? null : JSON.parse(json);
    const isHidden = namesHiddenKey({ ...row, details }, filter.maySee ?? EVERY_KEY);
    const described = isHidden || details === null ? undefined : describeSubject(row.target, details);
    const subject = Number(others) > 0 ? findSoughtResource(row.target, match, filter) : described;
    return {
      ...row,
      ...(isHidden ? { target: HIDDEN_TARGET } : {}),
      kind: "action",
      ...(subject === undefined ? {} : { subject }),
      ...(isFinish ? { oldKeysOnly: true } : {}),
      ...(isEmergency ? { emergency: true } : {}),
      ...(Number(others) > 0 ? { resources: Number(others) + 1 } : {}),
    };
  });
  const oldest = events.at(-1)?.at;
  if (events.length < ACTIONS_MAX || oldest === undefined) return events;
  return [...events, ...(await countedActions(store, { ...filter, to: oldest - 1 }, stepMs))];
}

/** The resource of an action on several that the filter asks for; undefined if that is its target. */
function findSoughtResource(
  target: string,
  match: string | null,
  { resource, q = "" }: ActionFilter,
): string | undefined {
  if (resource !== undefined) return resource === target ? undefined : resource;
  if (match === null) return undefined;
  const words = q.toLowerCase().match(/\S+/g) ?? [];
  const isTargetAsClose = target.length <= match.length && words.some((word) => target.toLowerCase().includes(word));
  return isTargetAsClose ? undefined : match;
}

/** Number of actions in each step, newest first. */
async function countedActions(
  { database, ownRows }: Store,
  filter: ActionFilter,
  stepMs: number,
): Promise<readonly HistoryEvent[]> {
  const step = sql<number>`at / ${sql.lit(stepMs)}`;
  const rows = await database
    .selectFrom("actions")
    .select(({ fn }) => [fn.min("at").as("at"), fn.max("at").as("until"), fn.countAll<number>().as("count")])
    .where((build) => matchesActionFilter(build, ownRows(), filter))
    .where(isLastEntry)
    .groupBy(step)
    .orderBy("at", "desc")
    .execute();
  return rows.map((row) => ({ ...row, kind: "more" }));
}

/** The outcome of an action; or its intent, when the console ended before it could write an outcome. */
export function isLastEntry({ eb, or, and, not, exists, selectFrom }: ExpressionBuilder<Tables, "actions">) {
  const outcome = selectFrom("actions as other")
    .select("other.seq")
    .whereRef("other.correlation_id", "=", "actions.correlation_id")
    .where("other.phase", "=", "outcome");
  return or([eb("phase", "=", "outcome"), and([eb("phase", "=", "intent"), not(exists(outcome))])]);
}

/** A subquery that counts an action's resources other than its target. */
function furtherResources({ selectFrom }: ExpressionBuilder<Tables, "actions">) {
  return selectFrom("action_resources")
    .select(({ fn }) => fn.countAll<number>().as("count"))
    .whereRef("action_resources.action_seq", "=", "actions.seq");
}

/** Locks that a person took from their holders with one kind of action, for one reason. */
export interface FreedLocks {
  readonly verb: "force-expired" | "revoked" | "cleared of old keys";
  readonly actor: string;
  readonly reason: string | null;
  readonly resources: readonly string[];
  /** The resources whose last force-expire or revoke in the range is in this group, and was only partially applied. */
  readonly partial: readonly string[];
}

/** Whether an entry finishes an earlier force-expire. */
const IS_FINISH = sql<SqlBool>`details LIKE '%"oldKeysOnly":true%'`;

/** Actions that take a lock from its holder. */
const FREEING = "lock.force_expired,lock.revoked";

/** Who force-expired or revoked locks in a range, the most first. Repeating an action on a lock does not count it again. */
export async function readFreedLocks(
  { database, ownRows }: Store,
  range: Pick<ActionFilter, "from" | "to">,
): Promise<readonly FreedLocks[]> {
  const outcomes = database
    .selectFrom("actions")
    .where((build) => matchesActionFilter(build, ownRows(), { ...range, action: FREEING }))
    .where("phase", "=", "outcome");
  const onSeveral = database.selectFrom("action_resources").select("action_seq");
  const single = await outcomes
    .select(({ fn }) => [
      "action",
      "person",
      "reason",
      "outcome",
      "target",
      IS_FINISH.as("isFinish"),
      fn.max("at").as("at"),
    ])
    .where("seq", "not in", onSeveral)
    .groupBy(["action", "person", "reason", "outcome", "target", IS_FINISH])
    .execute();
  const several = await outcomes
    .select(["action", "person", "reason", "outcome", "target", "at", "details", IS_FINISH.as("isFinish")])
    .where("seq", "in", onSeveral)
    .execute();
  const items = several.flatMap(
    ({ details, ...row }) => listItems(JSON.parse(details))?.map((item) => ({ ...row, ...item })) ?? row,
  );
  const done = [...single, ...items].filter(({ outcome }) => isFreed(outcome)).toSorted((a, b) => a.at - b.at);
  const lastByTarget = new Map(done.map((row) => [row.target, row]));
  const groups = Map.groupBy(done, ({ action, person, reason, isFinish }) =>
    JSON.stringify([action, person, reason, isFinish]),
  );
  return [...groups.values()]
    .map(
      (rows): FreedLocks => ({
        verb: rows[0]?.action === "lock.revoked" ? "revoked" : nameForceExpire(rows[0]?.isFinish),
        actor: rows[0]?.person ?? "",
        reason: rows[0]?.reason ?? null,
        resources: [...new Set(rows.map(({ target }) => target))],
        partial: rows.flatMap((row) =>
          row.outcome === "partial" && lastByTarget.get(row.target) === row ? row.target : [],
        ),
      }),
    )
    .toSorted((a, b) => b.resources.length - a.resources.length);
}

function nameForceExpire(isFinish: SqlBool | undefined): FreedLocks["verb"] {
  return isFinish ? "cleared of old keys" : "force-expired";
}

function isFreed(outcome: unknown): boolean {
  return typeof outcome === "string" && outcome !== "none" && !/^(refused|failed)/.test(outcome);
}

/** The locks of a bulk action; null for one lock over several resources. */
function listItems(details: unknown): readonly { readonly target: string; readonly outcome: string | null }[] | null {
  const items = typeof details === "object" && details !== null && "items" in details ? details.items : null;
  return Array.isArray(items)
    ? items.map((item) => ({ target: String(item?.resource), outcome: item?.outcome ?? null }))
    : null;
}

export interface ReleaseRequests {
  readonly actor: string;
  readonly requests: number;
  /** Requests whose recorded outcome is `released`. */
  readonly released: number;
}

/** Release requests in a range by actor, the most first. Refused requests do not count. */
export async function countReleaseRequests(
  { database, ownRows }: Store,
  range: Pick<ActionFilter, "from" | "to">,
): Promise<readonly ReleaseRequests[]> {
  return database
    .selectFrom("actions")
    .select(({ fn }) => [
      "person as actor",
      fn.countAll<number>().as("requests"),
      fn.countAll<number>().filterWhere("outcome", "=", "released").as("released"),
    ])
    .where((build) => matchesActionFilter(build, ownRows(), { ...range, action: "lock.release_requested" }))
    .where("outcome", "in", ["released", "still_held", "not_delivered"])
    .groupBy("person")
    .orderBy("requests", "desc")
    .orderBy("person")
    .execute();
}
