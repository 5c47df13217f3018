// Reads a user's name, groups and verified email address from the provider's claims.

import { lowerAscii } from "@/lib/contract";

export type Claims = Readonly<Record<string, unknown>>;

const NAME_MAX = 100;
export const GOOGLE_ISSUER = "https://accounts.google.com";
const GMAIL_DOMAINS = ["gmail.com", "googlemail.com"];

export type Email =
  /** Lower case. `domain` is null if the account belongs to another organization than its address suggests. */
  | { readonly kind: "verified"; readonly address: string; readonly domain: string | null }
  | { readonly kind: "unverified"; readonly reason: string };

export interface Groups {
  readonly groups: readonly string[];
  /** `overage`: the provider says that it left groups out. */
  readonly groupClaim: "present" | "missing" | "overage";
}

/** A name that colleagues recognise in the audit log. */
export function readName({ preferred_username, email, name, sub }: Claims): string {
  const [first = ""] = listStrings([preferred_username, email, name, sub]).filter((each) => each.trim() !== "");
  return first.replace(/\p{Cc}/gu, " ").slice(0, NAME_MAX);
}

export function readGroups(claims: Claims, paths: readonly string[]): Groups {
  const values = paths.map((path) => findClaim(claims, path));
  const groups = values.flatMap(listStrings);
  const isLeftOut = (path: string, index: number): boolean =>
    values[index] === undefined &&
    (findClaim(claims._claim_names, path) !== undefined || (path === "groups" && isTrue(claims.hasgroups)));
  if (paths.some(isLeftOut)) return { groups, groupClaim: "overage" };
  const isPresent = values.some((value) => typeof value === "string" || Array.isArray(value));
  return { groups, groupClaim: isPresent ? "present" : "missing" };
}

/** @param claims from one response, so that the verification of one address never counts for another */
export function readEmail(claims: Claims, issuer: string): Email {
  const address = typeof claims.email === "string" ? lowerAscii(claims.email) : "";
  const [, domain] = /^[^@\s]+@([^@\s]+)$/.exec(address) ?? [];
  if (domain === undefined) return { kind: "unverified", reason: "the provider sent no valid email claim" };
  // Entra ID has no email_verified. Its optional xms_edov says that the tenant owns the address's domain.
  if (!isTrue(claims.email_verified ?? claims.xms_edov))
    return { kind: "unverified", reason: "email_verified (Entra ID: xms_edov) is missing or false" };
  const organization = typeof claims.hd === "string" ? lowerAscii(claims.hd) : null;
  // A personal Google account registered with a work address stays verified after its owner leaves the company.
  if (issuer === GOOGLE_ISSUER && organization === null && !GMAIL_DOMAINS.includes(domain))
    return { kind: "unverified", reason: "the account is neither Gmail nor Google Workspace (no hd claim)" };
  return { kind: "verified", address, domain: (organization ?? domain) === domain ? domain : null };
}

/** Follows a dotted path. Names may contain dots themselves; the longest name wins. */
function findClaim(parent: unknown, path: string): unknown {
  if (typeof parent !== "object" || parent === null) return undefined;
  for (let end = path.length; end > 0; end = path.lastIndexOf(".", end - 1)) {
    const name = path.slice(0, end);
    if (!Object.hasOwn(parent, name)) continue;
    const child = (parent as Claims)[name];
    const value = end === path.length ? child : findClaim(child, path.slice(end + 1));
    if (value !== undefined) return value;
  }
  return undefined;
}

function listStrings(value: unknown): string[] {
  return [value].flat().filter((each): each is string => typeof each === "string");
}

/** Cognito sends some booleans as "true", and Entra ID as "1". */
function isTrue(value: unknown): boolean {
  return value === true || value === "true" || value === "1";
}
