import type { Calls } from "@/lib/api/actions";
import {
  applyPlan,
  BULK_ITEMS_MAX,
  type CommandWord,
  capitalize,
  compareSituations,
  countOf,
  DEFAULT_STATUSES,
  describeKeptKeys,
  describeOmissions,
  describeRefusals,
  describeSkipped,
  LOCK_STATUS_LABELS,
  LOCK_STATUSES,
  type LockStatusKind,
  listBulkCaveats,
  listSkippedByStatus,
  listStatements,
  listStillBlocked,
  listUnstatedWarnings,
  MATCHES_MAX,
  type MatchesPlan,
  planMatches,
  previewMatches,
  type SendBulk,
  sendInBatches,
  splitExclusions,
  type Target,
} from "@/lib/contract";
import { type Arguments, EXIT, type Output, UsageError, type Values } from "../command";
import { ask } from "../input/question";
import { reportGaps } from "../output/gaps";
import { formatSituations } from "../output/situation-text";
import { plain, printTable, table } from "../output/text";
import { formatName } from "../resource";
import type { Session } from "../session";
import {
  describeUnknownHolders,
  findHistoryTerms,
  listClientNotes,
  READING_LIMITS,
  readAllKeys,
  watchHolders,
} from "../sessions/observation";
import { readSearchOptions, SEARCH_OPTIONS } from "./list";
import { reasonOf } from "./nodes";
import { applyPreviewId, formatPreviewId, PREVIEW_ID } from "./preview-id";

export type RemovalVerb = "force-expire" | "revoke";
type Bulk = Calls[`POST /locks/bulk/${RemovalVerb}`];
type Result = Bulk["answer"]["items"][number];

export const MATCHES_OPTIONS = {
  search: { type: "string", takes: "SEARCH", help: `instead of NAME: up to ${MATCHES_MAX} locks, found as by list` },
  ...SEARCH_OPTIONS,
  include: { type: "string", takes: "STATUSES", help: "statuses to include besides stuck, such as suspect,no_expiry" },
  "include-closed": {
    type: "boolean",
    help: "with Identify holders on: also include holders that disconnected without a missed renewal",
  },
  "include-connected": {
    type: "boolean",
    help: "with Identify holders on: include holds whatever the state of their connection",
  },
  count: { type: "string", takes: "N", help: "with --yes: the number of holds that --dry-run printed" },
  preview: {
    type: "string",
    takes: "ID",
    help: "preview ID printed by --dry-run; other locks and holders are not changed",
  },
} as const;

/** These name one hold, or skip a safeguard that a search needs. */
const SINGLE_OPTIONS = ["holder", "hold", "exact", "at-once", "emergency", "old-keys-only", "only-nodes"];

const NAMES_MAX = 200;
/** A longer preview ID is hard to copy. It grows with each hold of another library. */
const SHORT_PREVIEW_ID_LENGTH = 200;
const DONE = { "force-expire": "force-expired", revoke: "revoked" } as const;

/** Force-expires or revokes the holds that match a search, after a preview whose count is confirmed. */
export async function runRemovalOfMatches(verb: RemovalVerb, given: Arguments, session: Session): Promise<number> {
  const { values, output, signal } = given;
  checkOptions(given);
  const included = [...DEFAULT_STATUSES, ...parseStatuses(values.include)];
  const reason = values["dry-run"] === true ? null : reasonOf(values);
  await session.check(`POST /locks/bulk/${verb}`, []);
  const send = createSender(verb, given, session);

  await readAllKeys(session, output, signal);
  await watchHolders(session, output, signal);
  // The locks of the absent holders are assessed again.
  await readAllKeys(session, output, signal);
  const search = { q: String(values.search ?? ""), ...readSearchOptions(values) };
  const found = await previewMatches(search, { list: (query) => session.call("GET /locks", { query }), send, signal });
  const choice = values["include-connected"] ? "connected" : values["include-closed"] ? "closed" : null;
  // The watch of a direct command ends with its process, and without --preview nobody has seen these holds.
  const isUnattended = reason !== null && values.yes === true;
  const isUnwatched = session.direct === null ? isUnattended && !values.preview : isUnattended || reason === null;
  const accepted = { activeHolders: values.expiry === "any", areLocks: values["is-lock"] === true };
  const plan = planMatches({ ...found, isUnwatched }, included, choice, accepted);
  const { targets, statuses, closed, connected, skipped } = plan;
  const previewId = formatPreviewId(targets);
  const { excluded, otherCase, beyondLimit } = found;
  const matches = found.matches.length + beyondLimit;
  const preview = {
    dryRun: reason === null,
    matches,
    count: targets.length,
    previewId,
    statuses,
    closed,
    connected,
    skipped,
    excluded,
    otherCase,
    targets: targets.map((target) => ({ ...target, situation: found.dryRuns.get(target.resource)?.answer?.situation })),
  };
  const { notes, warnings } = describeOmissions(found, plan);

  const answers = targets.flatMap(({ resource }) => found.dryRuns.get(resource)?.answer ?? []);
  for (const line of formatSituations(answers)) output.note(line);
  // Standard output has only the result.
  if (reason === null) output.answer(preview, () => printPlan(verb, plan, found.dryRuns, notes, output));
  else printPlan(verb, plan, found.dryRuns, notes, { ...output, print: output.note });
  const terms = findHistoryTerms(session, [search.q, ...splitExclusions(search.exclude ?? "")].join(" "));
  const limits = [
    plan.active > 0 &&
      `${countOf(plan.active, "hold")} may have an active holder, or a later holder with the same value. ${accepted.activeHolders ? "--expiry any accepts that." : "To accept that, add --expiry any."}`,
    plan.mayBeData > 0 && !accepted.areLocks && "If you know that the keys which may be data are locks, add --is-lock.",
    describeUnknownHolders(found.rechecked),
    ...listClientNotes(session),
    terms.length > 0 && `Incomplete for ${terms.join(", ")}.`,
    session.direct !== null && (terms.length > 0 || statuses.some(({ isIncluded }) => !isIncluded)) && READING_LIMITS,
  ];
  for (const text of limits) if (text) output.note(plain(text));
  printCautions(answers, output);
  for (const text of warnings) output.note(`Warning: ${plain(text)}`);
  const isIncomplete = (await reportGaps(session, output, !found.isScanComplete)) || beyondLimit > 0;
  if (reason === null) {
    if (targets.length > 0) printNextCommand(verb, { targets, previewId }, given, session);
    return isIncomplete ? EXIT.unknown : EXIT.done;
  }

  const chosen = typeof values.preview === "string" ? applyPreviewId(values.preview, targets) : targets;
  if (chosen === null) output.note("The included holds are not those of --preview. Repeat the dry run.");
  if (chosen === null || targets.length === 0 || !(await isCountConfirmed(verb, targets.length, given, session))) {
    output.answer({ ...preview, items: [] }, () => output.print("Nothing was changed."));
    return EXIT.refused;
  }
  const items = await applyPlan({ ...plan, targets: chosen }, reason, send);
  const result = { ...preview, skipped: [...skipped, ...listSkippedByStatus(items)], items };
  output.answer(result, () => printResults(verb, items, targets.length, output));
  if (!items.some(isApplied)) return EXIT.refused;
  return isIncomplete || listBulkCaveats(items).length > 0 || items.filter(isComplete).length < targets.length
    ? EXIT.unknown
    : EXIT.done;
}

interface Previewed {
  readonly targets: readonly Target[];
  readonly previewId: string;
}

function printNextCommand(
  verb: RemovalVerb,
  { targets, previewId }: Previewed,
  { values, output }: Arguments,
  session: Session,
): void {
  const formatCommand = (confirmation: Values): string => {
    const options: Values = { ...values, reason: values.reason ?? "confirmed after a dry run", ...confirmation };
    const words = [...Object.keys(MATCHES_OPTIONS), "expiry", "is-lock", "reason", "yes"].flatMap(
      (name): CommandWord[] => {
        const value = options[name];
        return typeof value === "string" ? [[`--${name}`, value]] : value ? [`--${name}`] : [];
      },
    );
    return session.formatCommand([verb, ...words]);
  };
  if (previewId.length > SHORT_PREVIEW_ID_LENGTH) {
    const interactive = formatCommand({ count: undefined, preview: undefined, yes: undefined });
    output.note(`To preview again and confirm in a terminal, run: ${interactive}`);
  }
  const unattended = formatCommand({ count: String(targets.length), preview: previewId, yes: true });
  output.note(`To confirm this preview, run: ${unattended}`);
}

function createSender(verb: RemovalVerb, { output, signal }: Arguments, session: Session): SendBulk<Result> {
  return (items, options) => {
    const send = async (batch: typeof items): Promise<Result[]> => {
      const body = { ...options, items: batch.map(({ id: _, ...item }) => item) };
      return (await session.call(`POST /locks/bulk/${verb}`, { body, signal })).items;
    };
    const onProgress = (done: number, total: number): void => {
      if (total > BULK_ITEMS_MAX) output.note(`${options.dryRun ? "Checked" : "Processed"} ${done} of ${total}`);
    };
    return sendInBatches(items, BULK_ITEMS_MAX, send, { signal, onProgress });
  };
}

function checkOptions({ words, values, output }: Arguments): void {
  if (words.length > 0) throw new UsageError("Give either NAME, or --search or --family with their options.");
  const single = SINGLE_OPTIONS.find((name) => values[name] !== undefined);
  if (single !== undefined) throw new UsageError(`--${single} needs a NAME, not a search.`);
  if (values.expiry !== undefined && values.expiry !== "any")
    throw new UsageError("With a search, --expiry can only be any.");
  // An unset shell variable must not widen the search.
  const empty = Object.keys(MATCHES_OPTIONS).find((name) => String(values[name]).trim() === "");
  if (empty !== undefined) throw new UsageError(`--${empty} is empty. Give it a value, or omit it.`);
  if (values.search === undefined && values.family === undefined)
    throw new UsageError("Add --search or --family. To match every lock, use --search '*'.");
  if (values.count !== undefined && !/^\d+$/.test(String(values.count)))
    throw new UsageError("--count must be a whole number.");
  if (values.preview !== undefined && !PREVIEW_ID.test(String(values.preview)))
    throw new UsageError("--preview must be the ID that --dry-run printed.");
  const isUnattended = values.yes === true || !output.isTerminal;
  if (values["dry-run"] !== true && isUnattended && (values.yes !== true || values.count === undefined))
    throw new UsageError(
      "Nothing was done. Preview with --dry-run, then run the command with --yes and --count that it prints.",
    );
  if (values["dry-run"] !== true && isUnattended && (values.expiry ?? values["is-lock"]) && !values.preview)
    throw new UsageError(
      "--expiry any and --is-lock cover only the holds of a dry run. Add the --preview that it prints.",
    );
}

/** Takes the API's names and the labels, such as `possibly_held` or `unknown`. */
function parseStatuses(text: Values[string]): LockStatusKind[] {
  return (typeof text === "string" ? text.split(",") : []).map((word) => {
    const status = LOCK_STATUSES.find((each) => each === word.trim() || LOCK_STATUS_LABELS[each] === word.trim());
    if (status !== undefined) return status;
    throw new UsageError(`Unknown status in --include. Valid values: ${LOCK_STATUSES.join(", ")}.`);
  });
}

async function isCountConfirmed(
  verb: RemovalVerb,
  count: number,
  { values, output, signal }: Arguments,
  { target }: Session,
): Promise<boolean> {
  if (values.count !== undefined && Number(values.count) !== count) {
    output.note(`--count is ${values.count}, but the preview includes ${countOf(count, "hold")}.`);
    return false;
  }
  if (values.yes === true) return true;
  return (await ask(`To ${verb} ${countOf(count, "hold")}, type ${count}:`, target, signal)) === String(count);
}

function printPlan(
  verb: RemovalVerb,
  plan: MatchesPlan,
  dryRuns: ReadonlyMap<string, Result>,
  notes: readonly string[],
  output: Output,
): void {
  const { targets, statuses, included } = plan;
  const rows = statuses.flatMap(({ status, isIncluded, families }) =>
    families.map(({ family, count }) => [
      family,
      LOCK_STATUS_LABELS[status],
      String(count),
      isIncluded ? "yes" : `no (--include ${status})`,
    ]),
  );
  for (const kind of ["closed", "connected"] as const)
    for (const { status, isIncluded, families } of plan[kind].statuses) {
      const missing = [
        !included.includes(status) && `--include ${status}`,
        !plan[kind].isIncluded && `--include-${kind}`,
      ];
      const choice = isIncluded ? "yes" : `no (${missing.filter(Boolean).join(" ")})`;
      const label = `${LOCK_STATUS_LABELS[status]}, holder ${kind === "closed" ? "disconnected" : "connected or unknown"}`;
      for (const { family, count } of families) rows.push([family, label, String(count), choice]);
    }
  printTable(["FAMILY", "STATUS", "HOLDS", "INCLUDED"], rows, output);
  for (const note of notes) output.print(plain(note));
  // A family's name hides its IDs, so only the names show whose locks these are.
  const names = targets
    .map(({ resource }) => ({ name: formatName(resource), situation: dryRuns.get(resource)?.answer?.situation }))
    .sort((a, b) => compareSituations(a.situation, b.situation) || (a.name < b.name ? -1 : 1));
  if (names.length > 0) output.print("Included:");
  const listed = names.slice(0, NAMES_MAX).map(({ name, situation }) => {
    const labels = situation ? listStatements(situation).map(({ label }) => label) : [];
    return [name, plain(situation?.holder ?? ""), labels.join(", ")];
  });
  for (const line of table(listed)) output.print(`  ${line}`);
  if (names.length > NAMES_MAX) output.print(`  and ${names.length - NAMES_MAX} more, which --dry-run --json lists`);
  output.print(`${countOf(targets.length, "hold")} will be ${DONE[verb]}.`);
}

/** Each text once, with the number of holds that it is about. */
function printCautions(answers: readonly NonNullable<Result["answer"]>[], output: Output): void {
  const texts = answers.flatMap((answer) => [
    ...listUnstatedWarnings(answer).map(({ text }) => `Warning: ${text}`),
    ...(answer.situation === undefined && answer.check != null ? [answer.check] : []),
  ]);
  for (const [text, { length }] of Map.groupBy(texts, (text) => text))
    output.note(`${plain(text)} (${countOf(length, "hold")})`);
}

function isApplied({ answer }: Result): boolean {
  return answer !== null && answer.outcome !== "none";
}

function isComplete(result: Result): boolean {
  if (!isApplied(result) || describeKeptKeys(result.answer?.nodes) !== null) return false;
  return result.answer?.outcome !== "partial" && listStillBlocked(result.answer).length === 0;
}

function printResults(verb: RemovalVerb, items: readonly Result[], total: number, output: Output): void {
  const others = items.filter((item) => !isComplete(item));
  printTable(
    ["LOCK", "RESULT"],
    others.map((item) => [
      formatName(item.resource),
      [describeIncomplete(item), ...describeRefusals(item.answer?.nodes)].join(" "),
    ]),
    output,
  );
  for (const skipped of listSkippedByStatus(items)) output.print(describeSkipped(skipped));
  const partly = others.filter(isApplied).length;
  const partial = partly > 0 ? `, ${partly} of them partially. Repeating this search may match new holders` : "";
  const stopped = items.length < total ? ` Stopped before the last ${total - items.length}.` : "";
  if (verb === "force-expire" && items.some(({ answer }) => answer?.outcome === "partial"))
    output.print("When the nodes are back, finish each lock with: force-expire NAME --old-keys-only");
  output.print(`Outcome: ${items.filter(isApplied).length} of ${total} ${DONE[verb]}${partial}.${stopped}`);
  for (const text of listBulkCaveats(items)) output.print(plain(text));
}

function describeIncomplete(item: Result): string {
  if (!isApplied(item)) return item.error?.message ?? "Nothing changed.";
  const kept = describeKeptKeys(item.answer?.nodes);
  if (kept !== null) return `${capitalize(kept)}. Check it with show.`;
  return item.answer?.freeFromMs === 0 && listStillBlocked(item.answer).length === 0
    ? "It can be acquired, but keys may remain on some nodes."
    : "Keys may remain, or clients may still be blocked. Check it with show.";
}
