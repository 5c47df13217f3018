import * as z from "zod";
import { labFaultSchema } from "./lab-faults";
import { labCrowdSchema, labWorkEvents, labVoteSchema as voteSchema } from "./lab-work";

export { labClientName } from "../../logic/lab/lab-names";

const operatorActionSchema = z.enum(["force-expire", "revoke"]).meta({ title: "LabOperatorAction" });

/** The scenarios of the Quorum Lab, by their names in URLs. */
export const LAB_SCENARIOS = [
  "single-instance",
  "failover",
  "five-masters",
  "hung-node",
  "reply-lost",
  "contention",
  "validity",
  "sleeping-client",
  "crash-restart",
  "restart-always",
  "restart-everysec",
  "extension",
  "partition",
  "clocks",
  "operator-hand",
  "sandbox",
] as const;

const scenarioIdSchema = z.enum(LAB_SCENARIOS).meta({ title: "LabScenarioId" }).describe("Scenario ID.");

/** Largest cluster the lab starts. */
export const LAB_NODES_MAX = 7;

export const LAB_SEED_MAX = 2 ** 31 - 1;

const viewerSchema = z
  .string()
  .min(8)
  .max(64)
  .describe("ID that an open lab page chooses for itself, to tell which page controls a run. It is not secret.");

export const labRunBodySchema = z.strictObject({
  scenario: scenarioIdSchema,
  seed: z
    .number()
    .int()
    .min(0)
    .max(LAB_SEED_MAX)
    .optional()
    .describe("Decides what is random in a scenario, such as which nodes are killed; random when omitted."),
  n: z
    .number()
    .int()
    .min(1)
    .max(LAB_NODES_MAX)
    .optional()
    .describe("Number of masters; the scenario's default when omitted."),
  crowd: labCrowdSchema.optional().describe("Competing clients, for a scenario that has them; its default if omitted."),
  viewer: viewerSchema
    .optional()
    .describe(
      "ID of the page that controls the run. If omitted, every page may, and the run continues without viewers.",
    ),
});

export const labViewerQuerySchema = z.strictObject({ viewer: viewerSchema.optional() });
export const labDriverBodySchema = z.strictObject({ viewer: viewerSchema });

export const labRunParamsSchema = z.object({ run: z.string().min(1).max(64).describe("Run ID.") });

/** Milliseconds since the run began, on one monotonic clock for all processes. */
const common = { atMs: z.number() };
const asked = {
  client: z.string().describe("Name of the lab client."),
  id: z.string().describe("ID that the events of one acquire share."),
  resource: z.string(),
  askedMs: z.number(),
};

const stepSchema = z
  .enum(["guard_enabled", "clocks_restored", "key_restored", "node_lists_differ"])
  .meta({ title: "LabStep" })
  .describe("Identifies a narrated step that a question or a check refers to.");

/** One line of the record of a run. What clients assume (granted, ending) and what nodes show (node) are separate events. */
const labEventSchema = z
  .discriminatedUnion("kind", [
    z.strictObject({
      ...common,
      kind: z.literal("told").describe("Narration."),
      text: z.string(),
      step: stepSchema.optional(),
    }),
    z.strictObject({
      ...common,
      kind: z.literal("client").describe("A client joined the run."),
      client: z.string().describe("Name of the lab client."),
      text: z.string(),
      pid: z.number().nullable().describe("The client's process ID; null if it has none."),
    }),
    labFaultSchema,
    z.strictObject({
      ...common,
      kind: z.literal("node").describe("A direct reading of a node."),
      node: z.string(),
      state: z.enum(["up", "paused", "down"]).describe("State of the node's process."),
      keys: z
        .array(
          z.strictObject({
            resource: z.string(),
            holder: z.string().describe("Fingerprint of the key's token."),
            expiry: z
              .strictObject({
                leftMs: z.number().describe("TTL left (ms)."),
                ofMs: z.number().describe("TTL just after the last extension (ms)."),
              })
              .nullable()
              .describe("The key's TTL; null without one."),
          }),
        )
        .describe("Lock keys on the node."),
    }),
    z.strictObject({
      ...common,
      ...asked,
      kind: z.literal("granted").describe("A client acquired the lock, and relies on it from `atMs` to `untilMs`."),
      untilMs: z.number(),
      holder: z.string().describe("Fingerprint of the client's token."),
      votes: z.array(voteSchema),
      fence: z.number().optional().describe("The fencing token, if one was requested."),
      contest: z.string().optional().describe("Name of the contest, for a client of a crowd."),
    }),
    z.strictObject({
      ...common,
      ...asked,
      kind: z.literal("refused").describe("An acquire failed."),
      refusal: z.string().optional().describe("Why the acquire failed, as a code."),
      text: z.string(),
      votes: z.array(voteSchema),
    }),
    z.strictObject({
      ...common,
      kind: z.literal("ending").describe("A client no longer relies on the lock, and is about to release it."),
      client: z.string().describe("Name of the lab client."),
      id: z.string().describe("ID that the events of one acquire share."),
      contest: z.string().optional().describe("Name of the contest, for a client of a crowd."),
    }),
    z.strictObject({
      ...common,
      kind: z.literal("released").describe("A client released the lock."),
      client: z.string().describe("Name of the lab client."),
      id: z.string().describe("ID that the events of one acquire share."),
      outcome: z.string().describe("Result of the release."),
      votes: z.array(voteSchema),
    }),
    z.strictObject({
      ...common,
      kind: z.literal("operator").describe("An operator acted on a lock on one node."),
      node: z.string(),
      resource: z.string(),
      action: operatorActionSchema.describe("What the operator did."),
      outcome: z.string().describe("Result on the node."),
      holder: z.string().optional().describe("Fingerprint of the token that a revoke writes."),
    }),
    z.strictObject({
      ...common,
      kind: z.literal("raw").describe("A client sent a command without the engine."),
      client: z.string().describe("Name of the lab client."),
      node: z.string(),
      command: z.string().describe("The Redis command."),
      answer: z.string().nullable().describe("The node's reply; null if none came in time."),
      holder: z.string().optional().describe("Fingerprint of the value that a SET writes."),
    }),
    z.strictObject({
      ...common,
      kind: z
        .literal("left_out")
        .describe("A step is not possible on this machine, so it is neither played nor checked."),
      text: z.string(),
      because: z.string().describe("Why the step is not possible."),
    }),
    ...labWorkEvents,
  ])
  .meta({ title: "LabEvent" });

/** A period in which a client relied on a lock. */
const claimSchema = z.strictObject({
  id: z.string().describe("ID that the events of one acquire share."),
  client: z.string().describe("Name of the lab client."),
  resource: z.string(),
  fromMs: z.number().describe("Since when the client relied on the lock (ms since the run began)."),
  untilMs: z.number(),
});

/** A claim of the scenario, and whether the record confirms it. */
const checkSchema = z.strictObject({
  says: z.string().describe("What the scenario expects."),
  isMet: z.boolean().describe("The run's events confirm the expectation."),
});

/** Selects events of a run. Every field that is given must match. */
const cueSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("told").describe("Type of event to match."), step: stepSchema }),
  z.strictObject({
    kind: z.literal("fault").describe("Type of event to match."),
    act: labFaultSchema.shape.act,
    client: z.string().optional().describe("Client name to match."),
  }),
  z.strictObject({
    kind: z.literal("operator").describe("Type of event to match."),
    action: operatorActionSchema.describe("Operator action to match."),
  }),
  z.strictObject({
    kind: z.literal("raw").describe("Type of event to match."),
    command: z.string().describe("Start of the Redis command to match."),
  }),
  z.strictObject({
    kind: z.literal("ending").describe("Type of event to match."),
    client: z.string().describe("Client name to match."),
  }),
]);

/** A question to the viewer. The drawing pauses for it, the run does not. */
const questionSchema = z.strictObject({
  id: z.string().describe("Question ID."),
  cue: cueSchema.describe("The question is asked before the first event that matches all of these fields."),
  before: z.string().describe("Description of the event that the question precedes."),
  ask: z.string().describe("Text of the question."),
  options: z.array(z.string()).describe("Possible answers."),
});

const scenarioSchema = z
  .strictObject({
    id: scenarioIdSchema,
    title: z.string(),
    question: z.string().describe("The question that the scenario answers."),
    steps: z.array(z.string()).describe("What happens, in order."),
    expected: z.string().describe("The expected result."),
    n: z
      .strictObject({
        least: z.number().describe("Minimum number of masters."),
        most: z.number().describe("Maximum number of masters."),
        usual: z.number().describe("Default number of masters."),
      })
      .describe("Number of masters that the scenario supports."),
    crowd: labCrowdSchema.nullable().describe("The default crowd; null if none."),
    questions: z.array(questionSchema).describe("Questions to the viewer during a run."),
  })
  .meta({ title: "LabScenario" });

/** A run without its record. */
const labRunSummarySchema = z
  .strictObject({
    id: z.string().describe("Run ID."),
    scenario: scenarioIdSchema,
    seed: z.number().describe("Seed of the run's random choices."),
    n: z.number(),
    crowd: labCrowdSchema.nullable().describe("The competing clients; null if the scenario has none."),
    state: z
      .enum(["starting", "playing", "met", "not_met", "stopped", "timed_out", "failed"])
      .meta({ title: "LabRunState" })
      .describe(
        "State of the run. `met`, `not_met`: it ran to its end, and its checks passed or did not. " +
          "`failed`: the lab had an error, so there is no result.",
      ),
    tookMs: z.number().describe("Duration so far (ms)."),
  })
  .meta({ title: "LabRunSummary" });

export const labRunSchema = labRunSummarySchema
  .extend({
    problem: z.string().nullable().describe("Why the run failed or was stopped without a request; otherwise null."),
    events: z.array(labEventSchema).describe("What has happened in the run."),
    claims: z.array(claimSchema).describe("Periods in which a client relied on a lock."),
    overlaps: z
      .array(
        z.strictObject({
          first: z.string().describe("ID of the earlier claim."),
          second: z.string().describe("ID of the later claim."),
          overlapMs: z.number().describe("Length of the overlap (ms)."),
        }),
      )
      .describe("Pairs of claims of one resource that overlap: two clients relied on it at the same time."),
    checks: z
      .array(checkSchema)
      .describe("The scenario's expectations and their results; empty until the run has ended by itself."),
    answers: z
      .array(
        z.strictObject({
          question: z.string().describe("Question ID."),
          option: z.number().nullable().describe("Index of the right option; null if the events do not show it."),
        }),
      )
      .describe("Right answers to the scenario's questions; empty until the run has ended by itself."),
  })
  .meta({ title: "LabRun" });

/** The open pages of the lab. */
export const labAudienceSchema = z
  .strictObject({
    viewers: z.number().describe("Number of open lab pages."),
    driver: z.string().nullable().describe("The page that controls the run; null if none."),
  })
  .meta({ title: "LabAudience" });

export const labSchema = z
  .strictObject({
    unavailableBecause: z.string().nullable().describe("Why no run can be started here; null if one can."),
    scenarios: z.array(scenarioSchema).describe("All scenarios."),
    run: z
      .strictObject({
        id: z.string().describe("Run ID."),
        scenario: scenarioIdSchema,
        isOn: z.boolean().describe("The run is in progress."),
      })
      .nullable()
      .describe("The current run, or else the last; null if there was none."),
    runs: z.array(labRunSummarySchema).describe("Recent runs, newest first."),
    audience: labAudienceSchema.describe("The open lab pages."),
  })
  .meta({ title: "LabOverview" });

export type LabScenarioId = (typeof LAB_SCENARIOS)[number];
export type LabRunBody = z.infer<typeof labRunBodySchema>;
export type LabVote = z.infer<typeof voteSchema>;
export type LabEvent = z.infer<typeof labEventSchema>;
export type LabStep = z.infer<typeof stepSchema>;
export type LabClaim = z.infer<typeof claimSchema>;
export type LabScenario = z.infer<typeof scenarioSchema>;
export type LabQuestion = z.infer<typeof questionSchema>;
export type LabAudience = z.infer<typeof labAudienceSchema>;
export type LabRunSummary = z.infer<typeof labRunSummarySchema>;
export type LabRun = z.infer<typeof labRunSchema>;
export type Lab = z.infer<typeof labSchema>;
