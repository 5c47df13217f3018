import { hasRole, lowerAscii, type Rights } from "@/lib/contract";
import type { Email, Groups } from "./oidc-claims";

/** An entry of `REDLOCK_OIDC_ROLES`. Sessions store a digest of these, so renaming a field logs everyone out. */
export interface GroupRole extends Rights {
  /** The entry's key. `*` is for users who match no other entry. */
  readonly group: string;
  /** Set if the key is not a group name. */
  readonly match?: "email" | "domain" | undefined;
}

export interface Membership extends Groups {
  readonly email: Email;
}

/**
 * The highest role among a user's entries. If several give it for the same clusters, their patterns are added.
 *
 * @returns null when no entry applies
 */
export function findRights(user: Membership, roles: readonly GroupRole[]): Rights | null {
  const own = roles.filter((entry) => matches(user, entry));
  // It is unknown whether the user is in a listed group, and `*` may allow less or more than that group.
  if (own.length === 0 && hasUnknownGroups(user, roles)) return null;
  const found = own.length > 0 ? own : roles.filter(({ group }) => group === "*");
  const highest = found.find((each) => found.every((other) => hasRole(each, other.role)));
  if (highest === undefined) return null;
  const { role, clusters } = highest;
  const same = found.filter((each) => each.role === role && String(each.clusters) === String(clusters));
  const isLimited = same.every(({ patterns }) => patterns !== null);
  return { role, clusters, patterns: isLimited ? same.flatMap(({ patterns }) => patterns ?? []) : null };
}

/** Why entries could not be checked for this user, for the log. */
export function explainSkippedRoles(
  user: Membership,
  roles: readonly GroupRole[],
  groupClaims: readonly string[],
): string[] {
  const { email, groupClaim } = user;
  const reasons: string[] = [];
  if (hasUnknownGroups(user, roles))
    reasons.push(
      "Group overage: the provider left out this user's groups. In Entra ID, send only the groups assigned to the application, or use app roles.",
    );
  if (groupClaim === "missing" && roles.some(isGroup))
    reasons.push(
      `No ${groupClaims.join(" or ")} list in the ID token or userinfo. If the user has groups, add the claim to the ID token or correct REDLOCK_OIDC_GROUPS_CLAIM.`,
    );
  if (email.kind === "unverified" && roles.some(({ match }) => match !== undefined))
    reasons.push(`Email and domain entries do not apply: ${email.reason}.`);
  if (email.kind === "verified" && email.domain === null && roles.some(({ match }) => match === "domain"))
    reasons.push("Domain entries do not apply: the hd claim differs from the domain of the email address.");
  for (const entry of roles.filter((each) => isGroup(each) && !matches(user, each))) {
    const group = entry.group.replace(/^\*?@/, "");
    const match = group.includes("@") ? "email" : "domain";
    if (matches(user, { ...entry, group, match }))
      reasons.push(`"${entry.group}" is read as a group. For the ${match}, use "${group}" with "match": "${match}".`);
  }
  return reasons;
}

function matches({ groups, email }: Membership, { group, match }: GroupRole): boolean {
  if (match === undefined) return group !== "*" && groups.includes(group);
  return email.kind === "verified" && lowerAscii(group) === (match === "email" ? email.address : email.domain);
}

function hasUnknownGroups({ groupClaim }: Membership, roles: readonly GroupRole[]): boolean {
  return groupClaim === "overage" && roles.some(isGroup);
}

function isGroup({ group, match }: GroupRole): boolean {
  return match === undefined && group !== "*";
}
