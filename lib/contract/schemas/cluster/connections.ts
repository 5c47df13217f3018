import * as z from "zod";

export const CONNECTIONS_MAX = 10;

/** In addresses of pages, in options of commands, and as a label of metrics. */
export const CLUSTER_ID = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$/;

export const connectionIdSchema = z
  .string()
  .regex(CLUSTER_ID, "use up to 32 letters, digits, dots, dashes or underscores")
  .refine((id) => id !== "main", "main is the ID of the embedded cluster");

const pemSchema = z.string().trim().max(300_000).optional();

/** A password or PEM text that is left out stays as it was saved, for addresses that have not changed. An empty one removes it. */
export const connectionBodySchema = z.strictObject({
  id: connectionIdSchema,
  /** As for `--nodes`. */
  nodes: z.string().trim().min(1, "enter an address").max(10_000),
  /** For addresses that have none, or only the saved one. */
  username: z.string().max(1000).optional(),
  password: z.string().max(10_000).optional(),
  /** For a new connection: takes what is left out from this saved one, for the same servers. */
  credentialsFrom: connectionIdSchema.optional(),
  tlsCa: pemSchema,
  tlsCert: pemSchema,
  tlsKey: pemSchema,
  /** As for `--key-patterns`, or a list. */
  keyPatterns: z.union([z.string().max(2000), z.array(z.string().min(1).max(500)).max(100)]).default(""),
  readOnly: z.boolean().default(false),
  /** If left out, the saved choice stays, but is not turned on for other servers. Without a choice, REDLOCK_IDENTIFY_HOLDERS applies. */
  identifyHolders: z.boolean().optional(),
  /** Saves it although nodes are unreachable, if at least one works. */
  allowUnreachable: z.boolean().default(false),
  /** If given, nothing is saved that would release a kept-alive lock on any other resource. */
  mayRelease: z.array(z.string()).optional(),
  dryRun: z.boolean().default(false),
});
export type ConnectionBody = z.output<typeof connectionBodySchema>;

/** Has no password or private key. */
export const connectionSchema = z.strictObject({
  id: z.string(),
  nodes: z.string(),
  keyPatterns: z.string(),
  readOnly: z.boolean(),
  /** Left out if REDLOCK_IDENTIFY_HOLDERS applies. */
  identifyHolders: z.boolean().optional(),
  hasPassword: z.boolean(),
  tlsCa: z.string(),
  tlsCert: z.string(),
  /** Lines of an `.env` file for the same nodes. */
  settings: z.array(z.string()),
  /** In lists: the resources whose locks this console keeps alive, and a removal releases. */
  keptAlive: z.array(z.string()).optional(),
});
export type Connection = z.infer<typeof connectionSchema>;

export const connectionTestSchema = z.strictObject({
  findings: z.array(z.strictObject({ level: z.enum(["ok", "warning", "error"]), text: z.string() })),
  /** `minority_unreachable` and `quorum_unreachable` can be saved with `allowUnreachable`. */
  outcome: z.enum(["passed", "minority_unreachable", "quorum_unreachable", "failed"]),
  /** The resources whose kept-alive locks saving releases, if any. */
  releases: z.array(z.string()).optional(),
});
export type ConnectionTest = z.infer<typeof connectionTestSchema>;
