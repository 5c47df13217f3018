import * as z from "zod";
import { labFaultSchema } from "./lab-faults";
import { labCrowdSchema, labWorkEvents, labVoteSchema as voteSchema } from "./lab-work";

export { labClientName } from "../../logic/lab/lab-names";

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

/** Largest cluster the lab starts. */
export const LAB_NODES_MAX = 7;

export const LAB_SEED_MAX = 2 ** 31 - 1;

/** Identifies one open page, which chooses it. Only the page that started a run controls it. Prevents accidents, not attacks: it is not secret. */
const viewerSchema = z.string().min(8).max(64);

export const labRunBodySchema = z.strictObject({
  scenario: z.enum(LAB_SCENARIOS),
  /** Decides what is random in a scenario, such as which nodes are killed; random when left out. */
  seed: z.number().int().min(0).max(LAB_SEED_MAX).optional(),
  /** Number of masters; the scenario's default when left out. */
  n: z.number().int().min(1).max(LAB_NODES_MAX).optional(),
  /** Only for a scenario with a crowd; its default when left out. */
  crowd: labCrowdSchema.optional(),
  /** The page that controls the run. Left out: every page may, and the run continues without viewers. */
  viewer: viewerSchema.optional(),
});

export const labViewerQuerySchema = z.strictObject({ viewer: viewerSchema.optional() });
export const labDriverBodySchema = z.strictObject({ viewer: viewerSchema });

export const labRunParamsSchema = z.object({ run: z.string().min(1).max(64) });

export const labScenarioParamsSchema = z.object({ scenario: z.string() });
/** For a run whose scenario is in the path. */
export const labScenarioRunBodySchema = labRunBodySchema.omit({ scenario: true });

/** Milliseconds since the run began, on one monotonic clock for all processes. */
const common = { atMs: z.number() };
const asked = { client: z.string(), id: z.string(), resource: z.string(), askedMs: z.number() };

/** Identifies a narrated step that a question or a check refers to. */
const stepSchema = z.enum(["guard_enabled", "clocks_restored", "key_restored", "node_lists_differ"]);

/** One line of the record of a run. What clients assume (granted, ending) and what nodes show (node) are separate events. */
const labEventSchema = z.discriminatedUnion("kind", [
  z.strictObject({ ...common, kind: z.literal("told"), text: z.string(), step: stepSchema.optional() }),
  z.strictObject({
    ...common,
    kind: z.literal("client"),
    client: z.string(),
    text: z.string(),
    pid: z.number().nullable(),
  }),
  labFaultSchema,
  /** The state of a node's process, and its keys as read directly, not through a link. */
  z.strictObject({
    ...common,
    kind: z.literal("node"),
    node: z.string(),
    state: z.enum(["up", "paused", "down"]),
    keys: z.array(
      z.strictObject({
        resource: z.string(),
        holder: z.string(),
        /** Remaining time now and just after the last extension, milliseconds; null = no expiry. */
        expiry: z.strictObject({ leftMs: z.number(), ofMs: z.number() }).nullable(),
      }),
    ),
  }),
  /** The client relies on the lock from `atMs` to `untilMs`. */
  z.strictObject({
    ...common,
    ...asked,
    kind: z.literal("granted"),
    untilMs: z.number(),
    holder: z.string(),
    votes: z.array(voteSchema),
    /** The fencing token, if one was requested. */
    fence: z.number().optional(),
    /** For a client of a crowd: the name of the contest. */
    contest: z.string().optional(),
  }),
  z.strictObject({
    ...common,
    ...asked,
    kind: z.literal("refused"),
    refusal: z.string().optional(),
    text: z.string(),
    votes: z.array(voteSchema),
  }),
  /** The client no longer relies on the lock, and is about to release it. */
  z.strictObject({
    ...common,
    kind: z.literal("ending"),
    client: z.string(),
    id: z.string(),
    contest: z.string().optional(),
  }),
  z.strictObject({
    ...common,
    kind: z.literal("released"),
    client: z.string(),
    id: z.string(),
    outcome: z.string(),
    votes: z.array(voteSchema),
  }),
  /** What an operator did to a lock on one node, as the console's own actions do it. */
  z.strictObject({
    ...common,
    kind: z.literal("operator"),
    node: z.string(),
    resource: z.string(),
    action: z.enum(["force-expire", "revoke"]),
    outcome: z.string(),
    /** Fingerprint of the token that a revoke writes. */
    holder: z.string().optional(),
  }),
  /** A command sent without the engine, as a careless client does. `answer` is null when there was none in time. */
  z.strictObject({
    ...common,
    kind: z.literal("raw"),
    client: z.string(),
    node: z.string(),
    command: z.string(),
    answer: z.string().nullable(),
    /** Fingerprint of the value that a SET writes. */
    holder: z.string().optional(),
  }),
  /** A step that is not possible on this machine, and so is neither played nor checked. */
  z.strictObject({ ...common, kind: z.literal("left_out"), text: z.string(), because: z.string() }),
  ...labWorkEvents,
]);

/** A period in which a client relied on a lock. */
const claimSchema = z.strictObject({
  id: z.string(),
  client: z.string(),
  resource: z.string(),
  fromMs: z.number(),
  untilMs: z.number(),
});

/** A claim of the scenario, and whether the record confirms it. */
const checkSchema = z.strictObject({ says: z.string(), isMet: z.boolean() });

/** Selects events of a run. Every field that is given must match. */
const cueSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("told"), step: stepSchema }),
  z.strictObject({ kind: z.literal("fault"), act: labFaultSchema.shape.act, client: z.string().optional() }),
  z.strictObject({ kind: z.literal("operator"), action: z.enum(["force-expire", "revoke"]) }),
  /** `command` is the start of a Redis command. */
  z.strictObject({ kind: z.literal("raw"), command: z.string() }),
  z.strictObject({ kind: z.literal("ending"), client: z.string() }),
]);

/** A question to the viewer. The drawing pauses for it, the run does not. */
const questionSchema = z.strictObject({
  id: z.string(),
  /** It is asked before the first event that matches. */
  cue: cueSchema,
  /** Describes that event. */
  before: z.string(),
  ask: z.string(),
  options: z.array(z.string()),
});

const scenarioSchema = z.strictObject({
  id: z.enum(LAB_SCENARIOS),
  title: z.string(),
  question: z.string(),
  steps: z.array(z.string()),
  expected: z.string(),
  n: z.strictObject({ least: z.number(), most: z.number(), usual: z.number() }),
  /** The default crowd; null = none. */
  crowd: labCrowdSchema.nullable(),
  questions: z.array(questionSchema),
});

/** A run without its record. */
const labRunSummarySchema = z.strictObject({
  id: z.string(),
  scenario: z.enum(LAB_SCENARIOS),
  seed: z.number(),
  n: z.number(),
  crowd: labCrowdSchema.nullable(),
  /** starting: processes are being started. met, not_met: it ran to its end. failed: an error of the lab, so there is no result. */
  state: z.enum(["starting", "playing", "met", "not_met", "stopped", "timed_out", "failed"]),
  /** Duration so far, milliseconds. */
  tookMs: z.number(),
});

export const labRunSchema = labRunSummarySchema.extend({
  /** Why it failed, or was stopped without a request. */
  problem: z.string().nullable(),
  events: z.array(labEventSchema),
  claims: z.array(claimSchema),
  /** Pairs of claims of one resource that overlap: two clients relied on it at the same time. */
  overlaps: z.array(z.strictObject({ first: z.string(), second: z.string(), overlapMs: z.number() })),
  /** Empty until the run has ended by itself. */
  checks: z.array(checkSchema),
  /** Index of the right answer to each question, according to the record; null = the record does not show it. Empty like `checks`. */
  answers: z.array(z.strictObject({ question: z.string(), option: z.number().nullable() })),
});

/** The open pages of the lab. */
export const labAudienceSchema = z.strictObject({
  viewers: z.number(),
  /** The page that controls the run; null = none. */
  driver: z.string().nullable(),
});

export const labSchema = z.strictObject({
  /** Why nothing can be started here; null = it can. */
  unavailableBecause: z.string().nullable(),
  scenarios: z.array(scenarioSchema),
  /** The current run, or the last one. */
  run: z.strictObject({ id: z.string(), scenario: z.enum(LAB_SCENARIOS), isOn: z.boolean() }).nullable(),
  /** The newest first. */
  runs: z.array(labRunSummarySchema),
  audience: labAudienceSchema,
});

/** The scenarios, and whether they can be played here. */
export const labScenariosSchema = labSchema.pick({ unavailableBecause: true, scenarios: true });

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
