import * as z from "zod";
import { count, epochMs } from "../numbers";

const overlapHoldSchema = z
  .strictObject({
    fingerprint: z.string().nullable(),
    holder: z.string().describe("Display name of the holder."),
    from: epochMs.describe("When the hold began (Unix time in ms)."),
    until: epochMs.nullable().describe("When the holder's keys vanished (Unix time in ms); null if not recorded."),
    releasedAt: epochMs
      .nullable()
      .describe("When the holder released, if that was after its keys had vanished (Unix time in ms); otherwise null."),
  })
  .meta({ title: "OverlapHold" });

/** One answer to "Why did this run twice?". */
export const overlapAnswerSchema = z
  .strictObject({
    certainty: z
      .enum(["fact", "possible", "unobserved", "rerun", "successive"])
      .describe(
        "`fact`: the overlap is proven. `possible`: the first holder's validity had not ended. " +
          "`unobserved`: no incident, but the end of a hold leaves room for one. " +
          "`rerun`: a queue locked a stalled job again, to run it or to fail it. " +
          "`successive`: the first key was removed before the second hold began.",
      ),
    summary: z.string().describe("What happened, for display."),
    first: overlapHoldSchema.describe("The earlier hold."),
    second: overlapHoldSchema.describe("The later hold."),
    overlapMs: count.nullable().describe("Length of the overlap (ms); null if it is unobserved or has no end."),
    cause: z
      .strictObject({ kind: z.string().describe("Type of cause."), text: z.string(), nextStep: z.string() })
      .describe("The cause; only a possible one if `certainty` is `unobserved` or `successive`."),
  })
  .meta({ title: "OverlapExplanation" });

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

/** Whether something went wrong. Healthy locks also have mere possibilities, and so does every force-expire. */
export function hasEvidence({ certainty, cause }: OverlapAnswer): boolean {
  if (certainty === "possible") return cause.kind !== "forced";
  return certainty === "fact" || certainty === "rerun" || cause.kind === "lost";
}
