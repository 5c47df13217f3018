import * as z from "zod";

export const CONNECTIONS_MAX = 10;

/** In addresses of pages, in options of commands, and as a label of metrics. */
export const CLUSTER_ID = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$/;

export const connectionIdSchema = z
  .string()
  .regex(CLUSTER_ID, "use up to 32 letters, digits, dots, dashes or underscores")
  .refine((id) => id !== "main", "main is the ID of the embedded cluster")
  .describe("Connection ID, which is also its cluster ID.");

const pemSchema = z.string().trim().max(300_000).optional();

const pinSchema = z.strictObject({
  host: z.string().max(1000).describe("Host of a `rediss://` address, without brackets."),
  port: z.int().min(1).max(65_535).describe("Port of that address."),
  fingerprint: z
    .string()
    .regex(/^[0-9A-Fa-f]{2}(:?[0-9A-Fa-f]{2}){31}$/, "use 64 hexadecimal digits, with or without colons")
    .describe("SHA-256 fingerprint of the server's own certificate."),
});
export type CertificatePin = z.infer<typeof pinSchema>;

const certificateSchema = pinSchema.extend({
  subject: z.string().describe("Unverified subject, for display; empty if none."),
  issuer: z.string().describe("Unverified issuer, for display; empty if none."),
  replacesPin: z.boolean().describe("Another certificate is pinned for this address."),
});
export type ServerCertificate = z.infer<typeof certificateSchema>;

/** A password or PEM text that is left out stays as it was saved, for addresses that have not changed. An empty one removes it. */
export const connectionBodySchema = z
  .strictObject({
    id: connectionIdSchema,
    nodes: z
      .string()
      .trim()
      .min(1, "enter an address")
      .max(10_000)
      .describe("Addresses of the nodes, as in REDLOCK_NODES."),
    username: z
      .string()
      .max(1000)
      .optional()
      .describe("Redis user for addresses that have none, or only the saved one."),
    password: z
      .string()
      .max(10_000)
      .optional()
      .describe("Redis password. If omitted, unchanged addresses keep the saved one; an empty string removes it."),
    credentialsFrom: connectionIdSchema
      .optional()
      .describe(
        "For a new connection: ID of a saved connection to the same servers that supplies omitted credentials.",
      ),
    tlsCa: pemSchema.describe(
      "CA certificate as PEM text. If omitted, unchanged addresses keep the saved one; an empty string removes it.",
    ),
    tlsCert: pemSchema.describe(
      "Client certificate as PEM text. If omitted, unchanged addresses keep the saved one; " +
        "an empty string removes it.",
    ),
    tlsKey: pemSchema.describe(
      "Private key as PEM text. If omitted, unchanged addresses keep the saved one; an empty string removes it.",
    ),
    pins: z
      .array(pinSchema)
      .max(100)
      .optional()
      .describe("Certificates to pin. Each sets `fingerprint` in its address, which counts as a change of address."),
    keyPatterns: z
      .union([z.string().max(2000), z.array(z.string().min(1).max(500)).max(100)])
      .default("")
      .describe("Glob patterns of the keys to read, as a list or as in REDLOCK_KEY_PATTERNS."),
    readOnly: z.boolean().default(false),
    identifyHolders: z
      .boolean()
      .optional()
      .describe(
        "Identifies holders with MONITOR. If omitted, the saved choice stays, but is not turned on " +
          "for other servers. Without a choice, REDLOCK_IDENTIFY_HOLDERS applies.",
      ),
    showValues: z
      .boolean()
      .optional()
      .describe(
        "Lets admins read the values of keys. Turning it on, or extending it to other databases or key patterns, " +
          "needs the password and client key again. If omitted, it stays on only for the same keys.",
      ),
    allowUnreachable: z
      .boolean()
      .default(false)
      .describe("Saves the connection although nodes are unreachable, if at least one works."),
    mayRelease: z
      .array(z.string())
      .optional()
      .describe(
        "Resources whose kept-alive locks saving may release. If it would release another, nothing is saved. " +
          "If omitted, it may release any.",
      ),
    dryRun: z.boolean().default(false).describe("Tests the connection without saving it."),
  })
  .meta({ title: "ConnectionRequest" });
export type ConnectionBody = z.output<typeof connectionBodySchema>;

/** Has no password or private key. */
export const connectionSchema = z
  .strictObject({
    id: z.string().describe("Connection ID, which is also its cluster ID."),
    nodes: z.string().describe("Addresses of the nodes, one per line, without passwords."),
    keyPatterns: z.string().describe("Glob patterns of the keys to read, as in REDLOCK_KEY_PATTERNS."),
    readOnly: z.boolean(),
    identifyHolders: z
      .boolean()
      .optional()
      .describe("Whether holders are identified with MONITOR; absent if REDLOCK_IDENTIFY_HOLDERS decides."),
    showValues: z.literal(true).optional().describe("Present if admins may read the values of keys."),
    hasPassword: z.boolean().describe("At least one node has a password."),
    tlsCa: z.string().describe("CA certificate as PEM text; empty if none."),
    tlsCert: z.string().describe("Client certificate as PEM text; empty if none."),
    settings: z.array(z.string()).describe("Lines of an `.env` file for the same nodes."),
    keptAlive: z
      .array(z.string())
      .optional()
      .describe(
        "Resources whose locks this console keeps alive, and releases if the connection is removed; only in lists.",
      ),
  })
  .meta({ title: "Connection" });
export type Connection = z.infer<typeof connectionSchema>;

export const connectionTestSchema = z.strictObject({
  findings: z
    .array(
      z.strictObject({
        level: z.enum(["ok", "warning", "error"]).describe("Severity of the finding."),
        text: z.string(),
      }),
    )
    .describe("Results of the connection test."),
  outcome: z
    .enum(["passed", "minority_unreachable", "quorum_unreachable", "failed"])
    .describe("Result of the test. With `allowUnreachable`, status 200 does not mean that it passed."),
  loginRefused: z.literal(true).optional().describe("Set if a server refused the username or password, or needs one."),
  certificates: z
    .array(certificateSchema)
    .optional()
    .describe("Untrusted certificates that `pins` can accept; absent if none. Their servers were sent no password."),
  releases: z
    .array(z.string())
    .optional()
    .describe("Resources whose kept-alive locks are released by saving; absent if none."),
});
export type ConnectionTest = z.infer<typeof connectionTestSchema>;
