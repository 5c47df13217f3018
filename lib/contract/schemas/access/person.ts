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

const passwordSchema = z.strictObject({ name: z.string().min(1).max(200), password: z.string().max(1000) });
export type PasswordCredentials = z.infer<typeof passwordSchema>;
export const credentialsSchema = z.union([passwordSchema, z.strictObject({ token: z.string().min(1).max(1000) })], {
  error: "needs a name and a password, or a token",
});
export type Credentials = z.infer<typeof credentialsSchema>;

export const meSchema = z.strictObject({
  name: z.string().nullable(),
  role: z.enum(ROLES),
  /** The requests that the role allows, as `POST /locks`. */
  permissions: z.array(z.string()).readonly(),
  patterns: z.array(z.string()).readonly().nullable(),
  clusters: z.array(z.string()).readonly().nullable(),
});
export type Me = z.infer<typeof meSchema>;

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
