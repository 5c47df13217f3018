// Puts the commands of all nodes on one clock, and finds the role and the token of each. Times are milliseconds on that
// clock. Tokens are secret.

import {
  type CommandRole,
  type LockCommand,
  type LockCommands,
  mayBeToken,
  type ReplayedHold,
  toHost,
} from "../effect";
import { listRandomIds } from "../effect/same-holder";
import { matchSenders } from "./match-senders";
import { areOtherClients, LOCAL_HOST } from "./senders";

/** What a trace saw in one database of one node. */
export interface CommandStream {
  readonly node: string;
  /** Null for the configured database. */
  readonly database: number | null;
  /** The number of the configured database; by default 0. */
  readonly ownDatabase?: number;
  readonly commands: Pick<LockCommands, "list" | "omitted" | "start">;
  /** Converts the stream's times to the common clock. */
  readonly offsetMs: number;
}

/** One key on one node, from its write to its deletion or expiry. */
export interface TimedKey {
  readonly node: string;
  readonly from: number;
  readonly until: number;
  readonly isDeleted: boolean;
  readonly isTakenOver?: true | undefined;
  /** Its library releases by setting a last TTL, and has or may have done so. */
  readonly hasLastTtl: boolean;
  /** Of a key from before the trace: the end of the TTL that it had then, if that is certain. */
  expiresAt?: number | undefined;
  /** Undefined if no attempt wrote it, and its value is unknown. */
  token?: string | undefined;
  /** Of a key from before the trace. */
  value?: string | undefined;
}

export interface TimedCommand extends Omit<LockCommand, "key" | "replaced" | "role"> {
  readonly node: string;
  readonly database: number | null;
  /** The time on its node's own clock. */
  readonly nodeAt: number;
  /** Empty for every local address. */
  readonly host: string;
  readonly connectionName: string | null;
  readonly key: TimedKey | undefined;
  readonly replaced: TimedKey | undefined;
  role: CommandRole;
  /** The same for the commands of one client's attempts with one value. Where values cannot tell, it is inferred. */
  token: string;
  /** Its client is known to ask one node after another. */
  isInTurn?: boolean;
  /** It has no value that tells its hold from those of others, so its token stands only for its sender. */
  isTokenless?: boolean;
}

export interface Timeline {
  readonly commands: readonly TimedCommand[];
  /** The keys from before the trace. */
  readonly startKeys: readonly TimedKey[];
  /** By database: its commands without a token that the configured database has too. */
  readonly otherDatabases: ReadonlyMap<number, readonly TimedCommand[]>;
  /** The tokens that one attempt wrote to several databases of a node. `commands` has only those in the configured one. */
  readonly copies: readonly Copies[];
}

interface Copies {
  readonly node: string;
  readonly token: string;
  readonly host: string;
  readonly databases: readonly number[];
}

/** Times on two nodes that are this close may be in either order. */
export const CLOCK_ERROR_MS = 5;
/** Begins each inferred token. MONITOR never prints it. */
export const INFERRED = "\n";
const SAME_ATTEMPT_MS = 500;
/** Redisson's owner is a client's ID and a thread. Its RedLock has another client for each node. */
const THREAD_OWNER = /^[0-9a-f-]{36}:(\d+)(?::write)?$/;

export function createTimeline(
  streams: readonly CommandStream[],
  findName: (node: string, address: string) => string | null,
): Timeline {
  const startKeys: TimedKey[] = [];
  const all = streams.flatMap(({ node, database, commands, offsetMs }) => {
    const keys = new Map<ReplayedHold, TimedKey>();
    const toKey = (hold: ReplayedHold): TimedKey => {
      const { isDeleted, isTakenOver, lastTtl } = hold;
      const [from, until] = [hold.from + offsetMs, hold.until + offsetMs];
      return keys.getOrInsert(hold, { node, from, until, isDeleted, isTakenOver, hasLastTtl: lastTtl !== undefined });
    };
    if (commands.start !== null && database === null) {
      const { key, value, expiresAt } = commands.start;
      startKeys.push(Object.assign(toKey(key), { expiresAt: expiresAt && expiresAt + offsetMs, value }));
    }
    // The fields are written out, since a spread is slow for the commands of a busy lock.
    return commands.list.map(
      (each): TimedCommand => ({
        address: each.address,
        role: each.role,
        name: each.name,
        isDone: each.isDone,
        values: each.values,
        ttlMs: each.ttlMs,
        script: each.script,
        findsOwnToken: each.findsOwnToken,
        row: each.row,
        isBlind: each.isBlind,
        isChecked: each.isChecked,
        followsRead: each.followsRead,
        isByWorkers: each.isByWorkers,
        host: toHost(each.address).replace(LOCAL_HOST, ""),
        connectionName: findName(node, each.address),
        nodeAt: each.at,
        replaced: each.replaced && toKey(each.replaced),
        node,
        database,
        at: each.at + offsetMs,
        key: each.key && toKey(each.key),
        token: "",
      }),
    );
  });
  all.sort((a, b) => a.at - b.at);
  const compared = streams.some(({ database }) => database !== null) ? all : [];
  // Another client may use the same name as its value.
  const listTokens = ({ values, host, connectionName }: TimedCommand): string[] =>
    values.filter(mayBeToken).map((each) => (listRandomIds(each)[0] ? each : `${host} ${connectionName} ${each}`));
  const ours = new Set(compared.filter(({ database }) => database === null).flatMap(listTokens));
  const isOurs = (command: TimedCommand): boolean =>
    command.database === null || listTokens(command).some((each) => ours.has(each));
  const otherDatabases = Map.groupBy(
    all.filter((each) => !isOurs(each) && each.role !== "read"),
    ({ database }) => database ?? 0,
  );
  const copies = findCopies(all, streams);
  const copied = new Set(copies.map(({ node, token }) => `${node} ${token}`));
  const isCopy = ({ node, database, values }: TimedCommand): boolean =>
    database !== null && values.some((value) => copied.has(`${node} ${value}`));
  const commands = resolveRoles(all.filter((each) => isOurs(each) && !isCopy(each)));
  assignTokens(commands, startKeys, new Set(streams.map(({ node }) => node)).size);
  return { commands, startKeys, otherDatabases, copies };
}

/** A job that visits each tenant's database in turn releases one key before it writes the next. */
function findCopies(commands: readonly TimedCommand[], streams: readonly CommandStream[]): Copies[] {
  if (streams.every(({ database }) => database === null)) return [];
  const grants = commands.filter(({ role, isDone, values }) => role === "attempt" && isDone && values.some(mayBeToken));
  return [...Map.groupBy(grants, ({ node, values }) => `${node} ${values[0]}`).values()].flatMap((alike) => {
    const [
      {
        node,
        address,
        at,
        key,
        values: [token = ""],
      },
    ] = alike;
    const own = streams.find((stream) => stream.node === node)?.ownDatabase ?? 0;
    const together = alike.filter((each) => each.at < Math.min(at + SAME_ATTEMPT_MS, key?.until ?? at));
    const databases = [...new Set(together.map(({ database }) => database ?? own))].sort((a, b) => a - b);
    const isUnique = listRandomIds(token).length > 0;
    return isUnique && databases.length > 1 ? { node, token, host: toHost(address), databases } : [];
  });
}

/** A script that changed nothing has the role that it had where it did. A script that also acquires is an attempt. */
function resolveRoles(commands: readonly TimedCommand[]): TimedCommand[] {
  const byScript = Map.groupBy(commands, ({ script }) => script?.id);
  const roles = new Map(Array.from(byScript, ([id, runs]) => [id, new Set(runs.map(({ role }) => role))]));
  return commands.filter((command) => {
    const { script, role, values } = command;
    const known = script === null ? undefined : roles.get(script.id);
    if (known?.has("attempt") && !known.has("release") && role !== "write") command.role = "attempt";
    else if (role !== "unclear") return true;
    else if (known?.has("release")) command.role = "release";
    else if (command.findsOwnToken && script?.hasTtl && !known?.has("extension")) command.role = "attempt";
    else if (known?.has("extension") || (script?.hasTtl && values.length > 0)) command.role = "extension";
    return command.role !== "unclear" || values.length > 0;
  });
}

/** Whether a value belongs to one client, because no other tried to acquire with it on the same node. */
function isOwnValue(value: string, uses: readonly TimedCommand[], nodeCount: number): boolean {
  if (!mayBeToken(value)) return false;
  const byNode = [...Map.groupBy(uses, ({ node }) => node).values()];
  if (THREAD_OWNER.test(value) && nodeCount > 1) return byNode.length > 1;
  // A heartbeat can come through several proxies. A script that stores a name acquires, whatever it found.
  const isName = listRandomIds(value).length === 0;
  return byNode.every((own) => {
    const attempts = own.filter(
      ({ role, isBlind, script }) => role === "attempt" || (isName && (isBlind || script?.stores)),
    );
    const first = attempts.find(({ connectionName }) => connectionName !== null) ?? attempts[0];
    return !attempts.some((each) => areOtherClients(each, first ?? each));
  });
}

function assignTokens(commands: readonly TimedCommand[], startKeys: readonly TimedKey[], nodeCount: number): void {
  const acquires = ({ role, isBlind }: TimedCommand): boolean => role === "attempt" || isBlind;
  const attempted = commands.flatMap((each) => (acquires(each) && each.values.length === 1 ? each.values : []));
  const known = new Set([...attempted, ...startKeys.map(({ value }) => value)]);
  const lastValues = new Map<string, string>();
  const byValue = Map.groupBy(commands, (command) => {
    const { values, role, node, address, isBlind } = command;
    if (role === "write" && !isBlind) return undefined;
    const last = lastValues.get(`${node} ${address}`) ?? "";
    // Some libraries store their token inside a larger value, and their scripts have other arguments too.
    const isLast = role !== "attempt" && values.some((each) => last.includes(each) || each.includes(last));
    // A batch has the tokens of other locks too.
    const value = values.find((each) => known.has(each)) ?? (isLast && mayBeToken(last) ? last : values[0]);
    if (value !== undefined) lastValues.set(`${node} ${address}`, value);
    return value;
  });
  const inferred: { command: TimedCommand; sender: string; group: string }[] = [];
  for (const [value = "", uses] of byValue) {
    const isOwn = isOwnValue(value, uses, nodeCount);
    const thread = THREAD_OWNER.exec(value)?.[1];
    for (const command of uses) {
      command.token = value;
      if (isOwn) continue;
      const group = thread ?? `${command.connectionName} ${mayBeToken(value) ? value : ""}`;
      command.isInTurn = thread !== undefined;
      command.isTokenless = thread === undefined;
      inferred.push({ command, group, sender: `${command.node} ${thread ? value : `${command.host} ${group}`}` });
    }
  }
  const matched = matchSenders(
    inferred.map(({ command: { node, at, role, isDone, host }, ...rest }) => ({
      node,
      at,
      role,
      isDone,
      host,
      ...rest,
    })),
  );
  for (const { command, sender } of inferred) command.token = INFERRED + matched.get(sender);
  const turns = new Set(commands.flatMap(({ token, isInTurn }) => (isInTurn ? token : [])));

  for (const key of startKeys) {
    const isUse = (each: TimedCommand): boolean =>
      each.key === key && each.isDone && each.role !== "write" && !each.isTokenless;
    const thread = nodeCount > 1 ? THREAD_OWNER.exec(key.value ?? "")?.[1] : undefined;
    const sender = matched.get(`${key.node} ${key.value}`);
    const ofThread = (sender && INFERRED + sender) ?? (thread && `${INFERRED}thread ${thread}`);
    key.token = commands.find(isUse)?.token ?? ofThread ?? key.value;
  }
  for (const command of commands) {
    const { key, role, script, isDone, values } = command;
    if (key === undefined || !isDone) continue;
    if (acquires(command)) key.token ??= command.token;
    // Redisson's holder sets its lease with a script that has no token, over a pool that its threads share.
    const isLease = role === "extension" && script !== null && !script.stores && values.length === 0;
    if (isLease && key.token !== undefined)
      Object.assign(command, { token: key.token, isTokenless: false, isInTurn: turns.has(key.token) });
  }
}
