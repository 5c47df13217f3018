// REDLOCK_USERS, REDLOCK_TOKENS and REDLOCK_OIDC_ROLES.

import * as z from "zod";
import type { AccessSettings, ProviderSettings } from "@/lib/access";
import { isPasswordHash } from "@/lib/access/password";
import { ROLES } from "@/lib/contract";
import { entry, isObject, jsonList, readJson, shortText, textWhere } from "./json";
import type { ReadContext } from "./setting";

const LIST = { entriesMax: 10_000, isSecret: true, id: "name" } as const;

function scope(error: string): z.ZodType<readonly string[] | null> {
  return z
    .array(z.string(error).min(1), error)
    .min(1)
    .max(1000)
    .optional()
    .transform((list) => list ?? null);
}

const name = shortText("name", 100);
const password = textWhere(
  isPasswordHash,
  "password must be a hash printed by `redlock-console password`, or `npm run -s password` in a checkout.",
);
const sha256 = z.coerce
  .string("sha256 must be the SHA-256 digest of the token, in 64 hexadecimal digits.")
  .toLowerCase()
  .regex(/^[0-9a-f]{64}$/);
const rights = {
  role: z.enum(ROLES, `role must be one of ${ROLES.join(", ")}.`),
  patterns: scope("patterns must be a list of strings. Omit it to allow all names."),
  clusters: scope("clusters must be a list of strings. Omit it to allow all clusters."),
};
const match = z.enum(["email", "domain"], "match must be email or domain. Omit it for a group.").optional();
const groupRights = entry({ ...rights, match });
const KEY_FORMATS = {
  email: { pattern: /^[^@\s*]+@[^@\s*]+$/, expected: "one email address, such as ann@example.com" },
  domain: {
    pattern: /^[\p{L}\p{N}-]+(\.[\p{L}\p{N}-]+)*$/u,
    expected: "one domain without @ or wildcards, such as example.com",
  },
};

// Stored sessions hold a digest of their entry, so the order of the fields must not change.
export const users = jsonList(entry({ name, ...rights, password }), LIST);
export const tokens = jsonList(entry({ name, ...rights, sha256 }), LIST);

export function listRoleWarnings(roles: ProviderSettings["roles"]): string[] {
  return roles
    .filter(({ group }) => group === "*")
    .map(
      ({ role }) =>
        `REDLOCK_OIDC_ROLES: "*" gives the ${role} role to every account that the provider authenticates. With Google or self-registration, that can be anyone. ` +
        `To limit access, replace it with a group or a domain: "example.com": { "match": "domain", "role": "${role}" }.`,
    );
}

/** A warning for each user, token or group whose `clusters` has an ID that is not among `known`. */
export function listUnknownClusters({ users, tokens, provider }: AccessSettings, known: readonly string[]): string[] {
  const groups = (provider?.roles ?? []).map(({ group, clusters }) => ({ name: group, clusters }));
  const grants = { REDLOCK_USERS: users, REDLOCK_TOKENS: tokens, REDLOCK_OIDC_ROLES: groups };
  return Object.entries(grants).flatMap(([variable, entries]) =>
    entries.flatMap(({ name, clusters }) =>
      (clusters ?? [])
        .filter((id) => !known.includes(id))
        .map(
          (id) => `${variable}: ${name}: unknown cluster ${JSON.stringify(id)}. This console has: ${known.join(", ")}.`,
        ),
    ),
  );
}

export function groupRoles(text: string, context: ReadContext, variable: string): ProviderSettings["roles"] {
  const { parsed, problem } = readJson(text, context, variable);
  if (!isObject(parsed)) context.unreadable.add(variable);
  const groups = isObject(parsed) ? Object.entries(parsed) : [];
  if (groups.length === 0)
    context.errors.push(
      `${variable}: ${problem ?? 'must map each group to a role: { "sre": "admin", "*": "viewer" }.'}`,
    );
  const roles = groups.flatMap(([group, value]) => {
    const result = groupRights.safeParse(isObject(value) ? value : { role: value });
    for (const { message } of result.error?.issues ?? []) context.errors.push(`${variable}: ${group}: ${message}`);
    const format = result.data?.match && KEY_FORMATS[result.data.match];
    if (format && !format.pattern.test(group)) {
      context.errors.push(`${variable}: ${group}: the key must be ${format.expected}.`);
      return [];
    }
    return result.success ? [{ group, ...result.data }] : [];
  });
  // Members of a group with an invalid entry must not fall back to `*`, which may allow more.
  return roles.length === groups.length ? roles : roles.filter(({ group }) => group !== "*");
}
