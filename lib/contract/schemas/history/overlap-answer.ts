import * as z from "zod";
import { count, epochMs } from "../numbers";

const overlapHoldSchema = z.strictObject({
  fingerprint: z.string().nullable(),
  holder: z.string(),
  from: epochMs,
  /** When its keys went; null if that is not recorded. */
  until: epochMs.nullable(),
  /** When its holder released after that. */
  releasedAt: epochMs.nullable(),
});

/** One answer to "Why did this run twice?". */
export const overlapAnswerSchema = z.strictObject({
  /** `possible`: the first holder's validity had not ended. `unobserved`: no incident, but the end of a hold leaves room for one. `rerun`: a queue locked a stalled job again, to run it or to fail it. `successive`: the first key was removed before the second hold began. */
  certainty: z.enum(["fact", "possible", "unobserved", "rerun", "successive"]),
  summary: z.string(),
  first: overlapHoldSchema,
  second: overlapHoldSchema,
  /** Null if it is unobserved or has no end. */
  overlapMs: count.nullable(),
  cause: z.strictObject({ kind: z.string(), text: z.string(), nextStep: z.string() }),
});

export type OverlapAnswer = z.infer<typeof overlapAnswerSchema>;

/** How many holds a lock's page and `why` look back: as many as can be told apart in one picture. */
export const LATEST_HOLDS = 20;

export const OVERLAP_TITLES: Readonly<Record<OverlapAnswer["certainty"], string>> = {
  fact: "Why did this run twice?",
  possible: "If a job ran twice: a possible overlap",
  unobserved: "If a job ran twice: one possibility",
  rerun: "If a job ran twice: it stalled",
  successive: "If a job ran twice: no overlap was observed",
};

/** Whether the cause of an answer was observed, and is not just one that fits. */
export function labelCause({ certainty }: OverlapAnswer): string {
  return certainty === "unobserved" || certainty === "successive" ? "Possible cause" : "Cause";
}
