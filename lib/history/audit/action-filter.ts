import { type Expression, type ExpressionBuilder, type SqlBool, sql } from "kysely";
import { EVERY_KEY, findActionsByWord, type KeyFilter, maySeePattern, PATTERN_ACTIONS } from "@/lib/contract";
import type { Tables } from "@/lib/database";
import type { AuditFilter } from "./audit-log";

/** Selects entries of the audit log, without paging. */
export type ActionFilter = Omit<AuditFilter, "cursor" | "limit">;

type Build = ExpressionBuilder<Tables, "actions">;

/** The condition for an entry of a cluster that fits the filter. */
export function matchesActionFilter(
  build: Build,
  ownRows: Expression<SqlBool>,
  filter: ActionFilter,
): Expression<SqlBool> {
  const { q = "", resource, action, actor, correlation, from, to, maySee } = filter;
  const conditions: Expression<SqlBool>[] = [ownRows];
  for (const word of q.split(/\s+/)) if (word !== "") conditions.push(hasWord(build, word, maySee !== undefined));
  if (resource !== undefined) conditions.push(isAbout(build, resource, maySee ?? EVERY_KEY));
  if (action !== undefined) conditions.push(build.or(action.split(",").map((each) => isAction(build, each))));
  if (actor !== undefined) conditions.push(isBy(build, actor));
  if (correlation !== undefined) conditions.push(build("correlation_id", "=", correlation));
  if (from !== undefined) conditions.push(build("at", ">=", from));
  if (to !== undefined) conditions.push(build("at", "<=", to));
  return build.and(conditions);
}

/** Matches an action by its full name, or by a prefix that ends before a dot: `lock` matches `lock.revoked`. */
function isAction(build: Build, action: string): Expression<SqlBool> {
  return build.or([build("action", "=", action), isLike("action", `${escapeLikePattern(action)}.%`)]);
}

/**
 * A LIKE condition. Prefixes are not matched with `<` and `>`, because the order of punctuation depends on the
 * collation of a PostgreSQL database.
 */
function isLike(column: string, pattern: string): Expression<SqlBool> {
  return sql<SqlBool>`${sql.ref(column)} LIKE ${pattern} ESCAPE '\\'`;
}

function escapeLikePattern(text: string): string {
  return text.replaceAll(/[\\%_]/g, "\\$&");
}

/** Matches the entries of an actor: `ann` also finds `ann (operator)`. */
function isBy(build: Build, actor: string): Expression<SqlBool> {
  return build.or([build("person", "=", actor), isLike("person", `${escapeLikePattern(actor)} (%`)]);
}

/** Skips the rules and silences that would hide this target, since a match would confirm a guess at it. */
function isAbout(build: Build, resource: string, maySee: KeyFilter): Expression<SqlBool> {
  const others = build.selectFrom("action_resources").select("action_seq").where("resource", "=", resource);
  const isMatch = build.or([build("target", "=", resource), build("seq", "in", others)]);
  // A rule's target is a pattern, and a silence's may also be a name.
  const hidden = PATTERN_ACTIONS.filter(
    (action) => !maySeePattern(resource, maySee) || (!action.startsWith("rule.") && !maySee(resource)),
  );
  return hidden.length === 0 ? isMatch : build.and([isMatch, build("action", "not in", hidden)]);
}

/** Covers the names in which `maskSessions` masks an ID, and a few more. */
function mayNameSession(column: string): Expression<SqlBool> {
  const name = sql.ref(column);
  return sql<SqlBool>`((LENGTH(${name}) >= 20 AND (LOWER(${name}) LIKE '%sess%' OR LOWER(${name}) LIKE '%sid:%'))
    OR ${name} LIKE '%*________________%'
    OR (LENGTH(${name}) >= 27 AND REPLACE(${name}, '_LOCK', '') <> ${name}))`;
}

/** A subquery for the shortest of an action's further resources that contains a word of the search. */
export function selectMatchingResource(build: Build, { q = "", maySee }: ActionFilter): Expression<string | null> {
  const matches = (q.match(/\S+/g) ?? []).map((word) =>
    matchWord(build, word, maySee !== undefined).isInName("resource"),
  );
  if (matches.length === 0) return sql<null>`NULL`;
  return build
    .selectFrom("action_resources")
    .select("resource")
    .whereRef("action_resources.action_seq", "=", "actions.seq")
    .where(build.or(matches))
    .orderBy(sql`LENGTH(resource)`)
    .limit(1)
    .$asScalar();
}

/** Conditions for a column that contains the word, in any case. */
function matchWord(build: Build, word: string, hidesKeys: boolean) {
  const pattern = `%${escapeLikePattern(word.toLowerCase())}%`;
  // SQLite lowers only ASCII, and so does PostgreSQL with the collation C.
  const letters = [...new Set(pattern.match(/\P{ASCII}/gu))].filter((letter) => /^\p{Lu}$/u.test(letter.toUpperCase()));
  const lower = (column: string) =>
    letters.reduce((text, letter) => sql`REPLACE(${text}, ${letter.toUpperCase()}, ${letter})`, sql.ref(column));
  // Some letters, such as İ and Σ, have no one lower case, so the word is also compared as typed.
  const asTyped = /\P{ASCII}/u.test(word) ? [`%${escapeLikePattern(word)}%`] : [];
  const isIn = (column: string, text = pattern) =>
    build.or([
      sql<SqlBool>`LOWER(${lower(column)}) LIKE ${text} ESCAPE '\\'`,
      ...asTyped.map((typed) => sql<SqlBool>`LOWER(${sql.ref(column)}) LIKE LOWER(${typed}) ESCAPE '\\'`),
    ]);
  const isInName = (column: string) =>
    hidesKeys ? build.and([isIn(column), build.not(mayNameSession(column))]) : isIn(column);
  return { pattern, isIn, isInName };
}

/** @param hidesKeys skips sessions' names and the targets of rules and silences, since matches would reveal a hidden name letter by letter */
function hasWord(build: Build, word: string, hidesKeys: boolean): Expression<SqlBool> {
  const { pattern, isIn, isInName } = matchWord(build, word, hidesKeys);
  const others = build.selectFrom("action_resources").select("action_seq").where(isInName("resource"));
  const isAboutSession = build.or(["target", "details"].map(mayNameSession));
  return build.or([
    ...["person", "outcome"].map((column) => isIn(column)),
    // The reason of an action on a session's lock may have the bare ID.
    hidesKeys ? build.and([isInName("reason"), build.not(isAboutSession)]) : isIn("reason"),
    hidesKeys ? build.and([isInName("target"), build("action", "not in", PATTERN_ACTIONS)]) : isIn("target"),
    // `force-expire`, as the pages write it, is `lock.force_expired`.
    isIn("action", pattern.replaceAll("-", "\\_")),
    ...findActionsByWord(word).map((shown) => build.and(shown)),
    build("seq", "in", others),
  ]);
}
