import type { ActiveHolder, ForceExpireAnswer, RevokeAnswer } from "@/lib/api/actions";
import {
  DRY_RUN,
  describeActiveHolder,
  describeKeptKeys,
  labelNodeResult,
  listStillBlocked,
  listUnstatedWarnings,
  lockWord,
  nameServer,
  resourceIdOf,
  summarizeConnection,
} from "@/lib/contract";
import { type Command, EXIT, type Output, UsageError, type Values } from "../command";
import { EXACT_OPTION, noteSimilarKeys } from "../explanations/similar-keys";
import { ask } from "../input/question";
import { describeClients } from "../output/client-text";
import { formatSituations } from "../output/situation-text";
import { plain, printTable, time } from "../output/text";
import { formatName, hasEscapes, resourceOf } from "../resource";
import type { Session } from "../session";
import { createEmergencyCall, noteEmergencyAudit } from "../sessions/emergency";
import {
  explainPartial,
  findDoubt,
  noteOtherKeys,
  readScope,
  suggestNextCommand,
  suggestUnclearKeys,
  WITH_WATCH,
} from "../suggestions/other-keys";
import { reasonOf } from "./nodes";
import { MATCHES_OPTIONS, type RemovalVerb, runRemovalOfMatches } from "./removal-of-matches";

const OUTCOME_LABELS = {
  expired: "force-expired",
  revoked: "revoked",
  partial: "partially applied",
  none: "nothing changed",
} as const;

const options = {
  holder: { type: "string", takes: "ID", help: "holder ID printed by show; only this holder's lock is changed" },
  hold: {
    type: "string",
    takes: "ID",
    help: "hold ID printed by --dry-run; refuses a key that was written since",
  },
  expiry: {
    type: "string",
    takes: "VALUE",
    help: "the expiry from --dry-run --json, or any to accept an active holder, which can be a new one",
  },
  "is-lock": { type: "boolean", help: "confirm that a key which may be data is a lock" },
  reason: { type: "string", takes: "TEXT", help: "reason, for the audit log" },
  "dry-run": { type: "boolean", help: "preview the result without changing anything" },
  yes: { type: "boolean", help: "skip the confirmation" },
  ...EXACT_OPTION,
  ...MATCHES_OPTIONS,
} as const;

const forceExpireOptions = {
  "old-keys-only": { type: "boolean", help: "finish a force-expire: delete only the keys that it missed" },
  "only-nodes": { type: "string", takes: "NODES", help: "delete the key only on these nodes, such as b,c" },
  "at-once": { type: "boolean", help: "do not wait for a reentrant lock's lowest count" },
  emergency: { type: "boolean", help: "act while the database is down; the audit entry waits in the data folder" },
} as const;

export const forceExpire = defineRemoval("force-expire", {
  summary: "Delete a lock on every node now, even if its holder is still working.",
  question: "Force-expire this lock?",
});

export const revoke = defineRemoval("revoke", {
  summary: "Revoke a lock: its holder cannot extend it, and nobody can acquire it until it expires.",
  question: "Revoke this lock?",
});

function defineRemoval(
  verb: RemovalVerb,
  { summary, question }: { readonly summary: string; readonly question: string },
): Command {
  return {
    takes: "[NAME]",
    summary,
    options: verb === "force-expire" ? { ...options, ...forceExpireOptions } : options,
    async run(given, session) {
      const { words, values, output, signal } = given;
      if (Object.keys(MATCHES_OPTIONS).some((name) => name in values)) return runRemovalOfMatches(verb, given, session);
      if (words.length === 0) throw new UsageError(`Usage: ${verb} NAME, or ${verb} --search SEARCH`);
      const resource = resourceOf(words[0]);
      if (hasEscapes(words[0] ?? "")) output.note("Escapes in a name are not decoded. Use the ~ID that list prints.");
      const isDryRun = values["dry-run"] === true;
      const { isAbsent } = await noteSimilarKeys(resource, { values, output, signal }, session);
      if (isAbsent && values.holder === undefined)
        throw new UsageError(
          `Nothing was done. The key ${formatName(resource)} does not exist on any node that responded.`,
        );
      if (!isDryRun && values.yes === true) requireUnattendedOptions(values);
      const fingerprint = await holderOf(values, { resource, output }, session);
      // After the holder was printed, so that the caller can pass it next time.
      if (!isDryRun && !output.isTerminal) requireUnattendedOptions(values);
      const reason = isDryRun ? DRY_RUN.reason : reasonOf(values);
      let expiry = typeof values.expiry === "string" ? values.expiry : undefined;
      let holdId = typeof values.hold === "string" ? values.hold : undefined;
      let isLock = values["is-lock"] === true || undefined;
      let atOnce = values["at-once"] === true || undefined;
      const call = values.emergency === true ? createEmergencyCall(session) : session.call;
      const removal = { verb, resource, fingerprint, values };
      const act = (dryRun: boolean) => {
        const body = {
          fingerprint,
          expiry,
          holdId,
          isLock,
          reason,
          dryRun,
          ...(atOnce && { atOnce }),
          ...readScope(values),
        };
        return call(`POST /locks/{id}/${verb}`, { params: { id: resourceIdOf(resource) }, body, signal }).catch(
          (error) => {
            throw suggestUnclearKeys(removal, error, session);
          },
        );
      };
      const mustAsk = !isDryRun && values.yes !== true;
      const confirm = (text: string): Promise<boolean> => isConfirmed(text, session.target, signal);
      const serversRead = session.direct?.cluster.inventory.servers.refresh();
      if (mustAsk || isDryRun) {
        await serversRead;
        let preview = await act(true);
        if (mustAsk && preview.expiry !== undefined && holdId === undefined && session.direct !== null) {
          // A watch shows whether the key is written or released while the user decides.
          await session.direct.cluster.inventory.start();
          preview = await act(true);
        }
        for (const line of formatSituations([preview])) output.note(line);
        if (isDryRun) {
          output.answer(preview, () => printAnswer(verb, preview, output));
          printCautions(preview, output);
          noteOtherKeys(removal, preview, session, output);
          if (preview.holdId !== undefined)
            output.note(`To confirm this preview, add: --holder ${fingerprint} --hold ${preview.holdId}`);
          for (const line of listNeededOptions(preview, values, session)) output.note(line);
          return EXIT.done;
        }
        printAnswer(verb, preview, output);
        printCautions(preview, output);
        noteOtherKeys(removal, preview, session, output);
        expiry ??= preview.expiry;
        holdId = preview.holdId;
        if (preview.mayBeData && !isLock && !(await confirm("Do you know that this key is a lock?")))
          return EXIT.refused;
        isLock ??= preview.mayBeData && true;
        if (preview.activeHolder?.reason === "unseen" && values.hold && session.direct) output.note(WITH_WATCH);
        if (preview.activeHolder && !(await confirm(askAbout(preview.activeHolder)))) return EXIT.refused;
        if (preview.activeHolder) expiry = "any";
        if (!(await confirm(question))) return EXIT.refused;
      }
      // If this dry run is refused, the action reports the refusal and records it in the audit log.
      const unconfirmed = mustAsk ? null : await act(true).catch(() => null);
      if (unconfirmed !== null) {
        for (const line of formatSituations([unconfirmed])) output.note(line);
        printCautions({ ...unconfirmed, dryRun: false, serverFindings: undefined }, output);
      }
      const answer = await act(false).catch(async (error) => {
        if (!mustAsk) throw suggestNextCommand(removal, error, session);
        const doubt = findDoubt(error);
        if (doubt !== "active_holder" && doubt !== "working") throw error;
        const isWorking = doubt === "working";
        if (isWorking) output.note(error.message);
        if (!(await confirm(isWorking ? "Delete it at once?" : askAbout(error.details.activeHolder)))) return null;
        if (isWorking) atOnce = true;
        else expiry = "any";
        return act(false);
      });
      if (answer === null) return EXIT.refused;
      output.answer(answer, () => printAnswer(verb, answer, output));
      // The preview cannot know of a failed wake-up.
      const unseen = answer.warnings?.filter(({ kind }) => kind === "waiters_not_woken");
      printCautions(
        !mustAsk && unconfirmed === null ? answer : { ...answer, warnings: unseen, undo: undefined },
        output,
      );
      if (answer.outcome === "partial" || (answer.outcome === "expired" && describeKeptKeys(answer.nodes) !== null))
        explainPartial(removal, answer, session).forEach(output.note);
      if (answer.undo === "available")
        output.note(
          `If this was a mistake, run within an hour: ${session.formatCommand(["undo", lockWord(resource)])}`,
        );
      if (values.emergency === true) await noteEmergencyAudit(session, output);
      if (answer.outcome === "none") return EXIT.refused;
      return answer.outcome === "partial" || listStillBlocked(answer).length > 0 ? EXIT.unknown : EXIT.done;
    },
  };
}

function askAbout(activeHolder: ActiveHolder): string {
  const { fact, whom } = describeActiveHolder(activeHolder);
  return `${fact} Accept ${whom}?`;
}

/** What the confirmation of a dry run needs besides its hold ID. */
function listNeededOptions(preview: ForceExpireAnswer | RevokeAnswer, values: Values, { direct }: Session): string[] {
  const { mayBeData, expiry } = preview;
  // The watch of a direct command ends with its process.
  const isUnseen = direct !== null && expiry?.includes("never") === true && values.expiry !== "any";
  const activeHolder =
    preview.activeHolder ?? (isUnseen ? ({ reason: "unseen", mayBeLater: true } as const) : undefined);
  const words = activeHolder && describeActiveHolder(activeHolder);
  return [
    ...(isUnseen ? [WITH_WATCH] : []),
    ...(words ? [`${words.fact} Only --expiry any accepts ${words.whom}.`] : []),
    ...(mayBeData && values["is-lock"] !== true
      ? ["It is removed only with --is-lock, your word that it is a lock."]
      : []),
  ];
}

function requireUnattendedOptions({ reason, holder, yes }: Values): void {
  const missing = [
    reason === undefined && "--reason TEXT (for the audit log)",
    holder === undefined && "--holder ID (printed by show)",
    yes !== true && "--yes (there is no terminal to confirm in)",
  ].filter(Boolean);
  if (missing.length > 0)
    throw new UsageError(`Nothing was done. Add ${missing.join(", ")}. To preview, use --dry-run.`);
}

/** The holder that the user saw. In a terminal it may be left out: then the lock is shown before the question. */
export async function holderOf(
  { holder, yes, "old-keys-only": oldKeysOnly }: Values,
  { resource, output }: { readonly resource: string; readonly output: Output },
  session: Session,
): Promise<string> {
  if (typeof holder === "string") return holder;
  if (yes === true) throw new UsageError("--yes requires --holder ID (printed by show).");
  const lock = await session.readLock(resource);
  const missed = oldKeysOnly === true ? (lock.missedKeys ?? lock.unclearKeys) : undefined;
  if (missed !== undefined) return missed.fingerprint;
  const found = lock.holder?.fingerprint ?? lock.nodes.find(({ reading }) => reading === "token")?.fingerprint;
  if (found == null && lock.verdict === "possibly_held")
    throw new UsageError(`Too few nodes responded to tell who holds ${formatName(resource)}. Treat it as held.`);
  if (found == null && lock.verdict !== "free")
    throw new UsageError(
      `${formatName(resource)} has no token that the console can compare, so nothing was done. It may be data, or a lock of an unknown layout. Value: ${lock.facts?.value.text ?? "unknown"}.`,
    );
  if (found == null) throw new UsageError(`${formatName(resource)} has no holder on any node that responded.`);
  output.note(
    `${formatName(resource)} ${lock.verdict === "held" || lock.verdict === "at_risk" ? "is held by" : "has keys of"} ${found}${lock.holder?.label == null ? "" : ` (${plain(lock.holder.label)})`}.`,
  );
  for (const line of describeClients(lock)) output.note(line);
  return found;
}

function formatTtl(
  { result, remainingMs }: ForceExpireAnswer["nodes"][number],
  isDryRun: boolean,
  hasNoTtl: boolean,
): string {
  if (result === "gone" || (result === "deleted" && !isDryRun)) return "";
  // A key that changed during the action was not read again.
  const wasRead = (result === "revoked" && hasNoTtl) || (isDryRun && result !== "unreachable");
  return remainingMs === null && wasRead ? "no TTL" : time(remainingMs);
}

function printAnswer(
  verb: RemovalVerb,
  { dryRun, outcome, nodes, oldHolderMayActForMs, freeFromMs, warnings, connection }: ForceExpireAnswer | RevokeAnswer,
  output: Output,
): void {
  const hasNoTtl = warnings?.some(({ kind }) => kind === "no_ttl") === true;
  const rows = nodes.map((row) => [
    nameServer(row),
    labelNodeResult(row, dryRun),
    formatTtl(row, dryRun, hasNoTtl),
    row.reason ?? "",
  ]);
  printTable(["NODE", dryRun ? "PREVIEW" : "RESULT", "TTL", ""], rows, output);
  if (connection) output.print(plain(summarizeConnection(connection)));
  // Before the action, a short validity would make a holder that renews look harmless.
  if (!dryRun && outcome !== "none") {
    const validity = oldHolderMayActForMs === null ? "no known limit" : time(oldHolderMayActForMs);
    output.print(`Old holder may consider the lock valid for: ${validity}`);
    if (verb === "force-expire" && oldHolderMayActForMs !== 0)
      output.print("It may overlap with the next holder, unless the resource checks fencing tokens.");
  }
  if (outcome !== "none")
    output.print(`Available in: ${freeFromMs === null && hasNoTtl ? "never, unless force-expired" : time(freeFromMs)}`);
  const rest = listStillBlocked({ warnings }).length > 0 ? "clients may still be blocked" : describeKeptKeys(nodes);
  const doubt = rest === null || outcome === "none" ? "" : plain(`, but ${rest}`);
  if (!dryRun) output.print(`Outcome: ${OUTCOME_LABELS[outcome]}${doubt}`);
}

function printCautions(answer: ForceExpireAnswer | RevokeAnswer, output: Output): void {
  const { check, dryRun, situation } = answer;
  for (const { text } of listUnstatedWarnings(answer)) output.note(`Warning: ${plain(text)}`);
  if (answer.undo === "no_copy")
    output.note("This cannot be undone: only a console keeps a copy. To use one, add --url.");
  if (dryRun && situation === undefined && check != null) output.note(plain(check));
}

export async function isConfirmed(question: string, target: string, signal: AbortSignal): Promise<boolean> {
  return /^y(es)?$/i.test(await ask(`${question} [y/N]`, target, signal));
}
