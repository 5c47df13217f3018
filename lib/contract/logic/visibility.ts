// Who sees a key's name, or text derived from its value. A name can be a session ID, a holder's name can be a token or a
// password, and the fingerprint of a short value reveals it. These rules apply to output. Searches and removals work
// with what was read and stored. In a name that a reader sees, `lib/locks/common/mask-sessions.ts` masks a session's ID.

import { hasDataWord, hasJobArguments } from "@/lib/masters/layouts";
import { hasRole, mayChange, mayUse, type Person, type Rights } from "../schemas/access/person";
import type { Cluster } from "../schemas/cluster/cluster-answer";
import { hideUnknownCodes } from "../schemas/cluster/rising";
import type { DoubleHolder } from "../schemas/history/incidents";
import { decodeLockScope } from "../schemas/issues/alerts";
import type { AuditEntry, LockState } from "../schemas/locks/answers";
import { HASHED_NAME_PREFIX } from "../schemas/locks/key-value";
import {
  hasCredentials,
  hasPrivateData,
  isHostNamePart,
  isOnlyRandom,
  MASK,
  maskRandomParts,
  mayHaveToken,
} from "./names/holder-name";

export type Reader = Pick<Rights, "role" | "patterns">;

/** Equal for readers who may see the same. */
export function encodePermissions({ role, patterns }: Reader): string {
  return JSON.stringify([role, patterns]);
}

/** The permission for any key under this name, and for the readable part of its value. */
export function maySeeKey(reader: Reader, resource: string): boolean {
  return hasRole(reader, "operator") && mayChange(reader, resource);
}

export function maySeeEveryKey(reader: Reader): boolean {
  return hasRole(reader, "operator") && reader.patterns === null;
}

/** `data`: a rule says that the key is not a lock, or nothing suggests that it is one. */
export type KeyStanding = LockState["certainty"] | "data";

/**
 * The rule for a key's name, fingerprint and past, on every route except the audit log. Everybody sees a confirmed lock, and a possible one that
 * is not named like application data or after a job's arguments. Any other key needs `maySeeKey`.
 */
export function maySeeLock(
  reader: Reader,
  { resource, certainty }: { readonly resource: string; readonly certainty: KeyStanding },
): boolean {
  return (
    certainty === "confirmed" ||
    (certainty === "possible" && !hasDataWord(resource) && !hasJobArguments(resource)) ||
    maySeeKey(reader, resource)
  );
}

/** `maySeeLock` for one reader, by what is known of each name now. */
export type KeyFilter = (resource: string) => boolean;

export const EVERY_KEY: KeyFilter = () => true;

/**
 * Without error codes that may be names, unless the reader sees every key. Viewers also lack the arguments of
 * redis-cli, which name the Redis user and certificate files.
 */
export function clusterFor(reader: Reader, cluster: Cluster): Cluster {
  if (maySeeEveryKey(reader)) return cluster;
  const nodes = cluster.nodes.map((node) => {
    const rising = node.rising && hideUnknownCodes(node.rising);
    const cliArguments = hasRole(reader, "operator") ? node.cliArguments : undefined;
    return rising === node.rising && cliArguments === node.cliArguments ? node : { ...node, rising, cliArguments };
  });
  return nodes.every((node, index) => node === cluster.nodes[index]) ? cluster : { ...cluster, nodes };
}

/** A holder's name that was guessed from a lock's value, for a reader with `maySeeKey`. Null if it may be private data. */
export function showGuessedName(name: string | null): string | null {
  return name === null || hasPrivateData(name) ? null : name;
}

/**
 * A holder's name that a declared layout has read, for every reader. The declaration may point at the token, so random
 * parts are masked. Null if nothing else remains.
 */
export function showDeclaredName(name: string | null): string | null {
  const masked = maskRandomParts(name ?? "", isHostNamePart);
  return masked === "" || isOnlyRandom(masked) || hasCredentials(masked) ? null : masked;
}

/**
 * A stored holder's name on a lock whose name a declared layout matches. Earlier releases stored it unmasked. A record
 * does not say which layout read it, so shorter IDs stay, as built-in layouts show them.
 */
export function showStoredDeclaredName(name: string | null): string | null {
  return name !== null && (mayHaveToken(name) || hasCredentials(name)) ? showDeclaredName(name) : name;
}

/** `showStoredDeclaredName` for both holders of an overlap, also in its texts. */
export function maskDeclaredNames(incident: DoubleHolder): DoubleHolder {
  const names = [incident.first, incident.second].flatMap(({ label, client }) => (client || !label ? [] : label));
  const maskText = (text: string): string =>
    names.reduce((rest, name) => rest.replaceAll(name, () => showStoredDeclaredName(name) ?? MASK), text);
  return JSON.parse(JSON.stringify(incident), (field, value: unknown) => {
    if (typeof value !== "string") return value;
    if (field === "label") return names.includes(value) ? showStoredDeclaredName(value) : value;
    return field === "text" || field === "nextStep" ? maskText(value) : value;
  });
}

/** Whether a reader may see the pattern of a rule or a silence. A pattern without wildcards spells out a name. */
export function maySeePattern(pattern: string, maySee: KeyFilter): boolean {
  return hasWildcard(pattern) || maySee(pattern.replace(/\\(.)/gs, "$1"));
}

export function hasWildcard(pattern: string): boolean {
  return /[*?[]/.test(pattern.replace(/\\./g, ""));
}

/** The actions on rules and silences. Their target can be the name of a key that the reader may not see. */
export const PATTERN_ACTIONS: readonly string[] = ["rule.saved", "rule.removed", "alerts.muted", "alerts.unmuted"];

export const HIDDEN_TARGET = "(hidden key)";

/** Whether an audit entry is about a rule or a silence for one key that the reader may not see. */
export function namesHiddenKey(
  { action, target, details }: Pick<AuditEntry, "action" | "target" | "details">,
  maySee: KeyFilter,
): boolean {
  if (!PATTERN_ACTIONS.includes(action)) return false;
  if (action.startsWith("rule.")) return !maySeePattern(target, maySee);
  const { id, cause } = Object(details) as { readonly id?: string; readonly cause?: string | null };
  // The intent to end a silence has no cause. Its target is a name, a pattern, or else the silence's ID.
  if (cause === undefined) return target !== id && !target.endsWith("*") && !maySee(target);
  const { resource, pattern } = decodeLockScope(cause);
  return resource === undefined ? pattern !== undefined && !maySeePattern(pattern, maySee) : !maySee(resource);
}

/** The fields of an audit entry's details that are derived from a key's value. */
const VALUE_FIELDS: readonly string[] = [
  "fingerprint",
  "fingerprints",
  "holdId",
  "isUnique",
  "offersSameForm",
  "client",
];

/** A finding of a trace may name other locks. */
export function maySeeFinding(
  reader: Parameters<typeof maySeeKey>[0],
  { names = [] }: { readonly names?: readonly string[] | undefined },
): boolean {
  return names.every((name) => maySeeKey(reader, name));
}

/**
 * An audit entry as it is served. Every reader learns who acted on which lock, but nothing about the value of a key
 * that they may not see. An entry that hides a name has nothing about that key's value for anyone.
 */
export function auditEntryFor(person: Pick<Person, "clusters">, entry: AuditEntry, maySee: KeyFilter): AuditEntry {
  const { action, target, details } = entry;
  // The embedded nodes' audit log has the changes to every connection, whose addresses are only for those who may use it.
  if (action.startsWith("connection.")) return mayUse(person, target) ? entry : { ...entry, details: {} };
  if (namesHiddenKey(entry, maySee)) return { ...entry, target: HIDDEN_TARGET, details: {} };
  if (!action.startsWith("lock.")) return entry;
  const isTrace = action === "lock.traced";
  const hidesTarget = (isTrace || action === "lock.value_read") && target.startsWith(HASHED_NAME_PREFIX);
  const conceal = (part: unknown, isHidden: boolean): unknown => {
    if (Array.isArray(part)) return part.map((each) => conceal(each, isHidden)).filter((each) => each !== undefined);
    if (typeof part !== "object" || part === null) return part;
    const { resource, nameHash, kind } = part as Readonly<Record<string, unknown>>;
    const isKeyHidden = nameHash !== undefined || (typeof resource === "string" ? !maySee(resource) : isHidden);
    const hides = hidesTarget || isKeyHidden;
    // A trace of all keys names some that nobody acted on, and a conclusion about a data key describes its content.
    const namesOtherKey = Boolean(resource) && resource !== target;
    if (isTrace && ((isKeyHidden && namesOtherKey) || (hides && kind === "data_key"))) return undefined;
    const fields = Object.entries(part).filter(([name]) => !hides || !VALUE_FIELDS.includes(name));
    return Object.fromEntries(fields.map(([name, value]) => [name, conceal(value, hides)]));
  };
  return { ...entry, details: conceal(details, !maySee(target)) };
}
