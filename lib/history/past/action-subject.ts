import * as z from "zod";
import { ALERT_CAUSES, CAUSE_WORDS, decodeLockScope } from "@/lib/contract";

/** Actions whose target needs its details to be understood. */
export const DESCRIBED_ACTIONS: readonly string[] = ["alerts.muted", "alerts.unmuted", "node.healed", "rule.saved"];

const ruleSchema = z.object({ pattern: z.string(), kind: z.string() });
const emptyStartSchema = z.object({ data: z.literal("empty") });
const silenceSchema = z.object({
  cause: z.string().nullable(),
  node: z.string().nullable(),
  alert: z.string().optional(),
});

/** What a silence, rule or node start applies to; undefined if the details do not say, as after a refusal. */
export function describeSubject(target: string, details: unknown): string | undefined {
  if (emptyStartSchema.safeParse(details).success) return `${target} (empty start)`;
  const rule = ruleSchema.safeParse(details).data;
  if (rule !== undefined) return `${rule.pattern} (${rule.kind === "locks" ? "locks" : "not locks"})`;
  const silence = silenceSchema.safeParse(details).data;
  if (silence === undefined) return undefined;
  const { cause, node, alert } = silence;
  // An outage's alert has its type as its ID, but the silence covers later outages too.
  const type = ALERT_CAUSES.find((each) => each === cause);
  if (type !== undefined) return `Type: ${CAUSE_WORDS[type]}`;
  const { resource, pattern } = decodeLockScope(cause);
  return resource ?? pattern ?? alert ?? cause ?? (node === null ? "All alerts" : `Node ${node}`);
}
