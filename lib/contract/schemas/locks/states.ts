import * as z from "zod";
import { LOCK_STATUS_TABLE, LOCK_STATUSES } from "../../logic/locks/lock-status";
import { PURPOSE_KINDS, PURPOSES } from "../../logic/locks/purposes";
import { count } from "../numbers";
import { VERDICTS } from "./inputs";

export const verdictSchema = z
  .enum(VERDICTS)
  .meta({ title: "Verdict" })
  .describe(`What the nodes' votes add up to.\n${listMeanings(VERDICTS, LOCK_STATUS_TABLE)}`);

export const verdictCountsSchema = z.record(z.enum(VERDICTS), count).meta({ title: "VerdictCounts" });

export const lockStatusSchema = z
  .enum(LOCK_STATUSES)
  .meta({ title: "LockStatus" })
  .describe(`The lock's worst condition, or else its verdict.\n${listMeanings(LOCK_STATUSES, LOCK_STATUS_TABLE)}`);

export const purposeSchema = z
  .enum(PURPOSE_KINDS)
  .meta({ title: "Purpose" })
  .describe(`What the lock is for, by its holder, a rule or its layout.\n${listMeanings(PURPOSE_KINDS, PURPOSES)}`);

/** A Markdown list with one item for each value. */
function listMeanings<Value extends string>(
  values: readonly Value[],
  table: Readonly<Record<NoInfer<Value>, { readonly meaning: string }>>,
): string {
  return values.map((value) => `- \`${value}\`: ${table[value].meaning}`).join("\n");
}
