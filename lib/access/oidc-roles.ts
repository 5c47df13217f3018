import { hasRole, type Rights } from "@/lib/api/contract";

/** What a group of the provider may do. */
export interface GroupRole extends Rights {
  /** `*` is for people without another entry. */
  readonly group: string;
}

/**
 * What a person may do that is in these groups. The highest role counts. If several groups give it for the same clusters, their patterns are added.
 *
 * @returns null when no group has a role
 */
export function roleOfGroups(groups: readonly string[], roles: readonly GroupRole[]): Rights | null {
  const own = roles.filter(({ group }) => group !== "*" && groups.includes(group));
  const found = own.length > 0 ? own : roles.filter(({ group }) => group === "*");
  const highest = found.find((each) => found.every((other) => hasRole(each, other.role)));
  if (highest === undefined) return null;
  const { role, clusters } = highest;
  const same = found.filter((each) => each.role === role && String(each.clusters) === String(clusters));
  const isLimited = same.every(({ patterns }) => patterns !== null);
  return { role, clusters, patterns: isLimited ? same.flatMap(({ patterns }) => patterns ?? []) : null };
}
