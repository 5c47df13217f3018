import * as z from "zod";
import { globMatcher } from "@/lib/masters/layouts";

/** What people and programs may do. Each role may do what those before it may. */
export const ROLES = ["viewer", "operator", "admin"] as const;
export type Role = (typeof ROLES)[number];

/** What a person, a program or a group may do. */
export interface Rights {
  readonly role: Role;
  /** Redis patterns of the names that it may act on; null for all. */
  readonly patterns: readonly string[] | null;
  /** Ids of the clusters that it may use; null for all. */
  readonly clusters: readonly string[] | null;
}

/** Who sends a request. */
export interface Person extends Rights {
  /** Null where no login is configured. */
  readonly name: string | null;
  /** A program with a token of its own. */
  readonly isToken?: true;
}

const passwordSchema = z
  .strictObject({
    name: z.string().min(1).max(200).describe("User name."),
    password: z.string().max(1000).describe("The user's password."),
  })
  .meta({ title: "PasswordCredentials" });
export type PasswordCredentials = z.infer<typeof passwordSchema>;
export const credentialsSchema = z.union(
  [
    passwordSchema,
    z.strictObject({
      token: z.string().min(1).max(1000).describe("A token to log in with, instead of a name and password."),
    }),
  ],
  {
    error: "needs a name and a password, or a token",
  },
);
export type Credentials = z.infer<typeof credentialsSchema>;

export const meSchema = z
  .strictObject({
    name: z.string().nullable().describe("Name of the user or API token; null if no login is configured."),
    role: z
      .enum(ROLES)
      .describe("The caller's role. An operator may do all that a viewer may, and an admin all that an operator may."),
    permissions: z.array(z.string()).readonly().describe("The requests that the role allows, as `POST /locks`."),
    patterns: z
      .array(z.string())
      .readonly()
      .nullable()
      .describe("Glob patterns of the resources that the caller may change; null for all."),
    clusters: z
      .array(z.string())
      .readonly()
      .nullable()
      .describe("IDs of the clusters that the caller may use; null for all."),
    apiRevision: z
      .number()
      .int()
      .optional()
      .describe("Rises when the commands begin to need a newer console. Absent before version 0.14."),
  })
  .meta({ title: "CurrentUser" });
export type Me = z.infer<typeof meSchema>;

/** Commands refuse a console with a lower one. Raise it when they rely on something that the last release lacks. */
export const API_REVISION = 1;

/** Whether the limits of a person allow it to change a lock. */
export function mayChange({ patterns }: Pick<Person, "patterns">, resource: string): boolean {
  return patterns === null || patterns.some((pattern) => globMatcher(pattern)(resource));
}

/** Whether a person is not limited to other clusters. */
export function mayUse({ clusters }: Pick<Person, "clusters">, id: string): boolean {
  return clusters === null || clusters.includes(id);
}

export function hasRole({ role }: Pick<Person, "role">, needed: Role): boolean {
  return ROLES.indexOf(role) >= ROLES.indexOf(needed);
}
