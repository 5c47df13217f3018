// Puts the commands of all nodes on one clock, and finds the role and the token of each. Times are milliseconds on that
// clock. Tokens are secret.

import { groupedBy } from "@/lib/contract";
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
  /** Of a key from before the trace: the end of the TTL that it had then, if that is certain. */
  expiresAt?: number | undefined;
  /** Undefined if no attempt wrote it, and its value is unknown. */
  token?: string | undefined;
}

export interface TimedCommand extends Omit<LockCommand, "key" | "role"> {
  readonly node: string;
  readonly database: number | null;
  readonly key: TimedKey | undefined;
  role: CommandRole;
  /** The same for the commands of one client's attempts with one value. Where values cannot tell, it is inferred. */
  token: string;
  /** Its client is known to ask one node after another. */
  isInTurn?: boolean;
}

export interface Timeline {
  readonly commands: readonly TimedCommand[];
  /** The keys from before the trace. */
  readonly startKeys: readonly TimedKey[];
  /** By database: how many of its commands have no token that the configured database has too. */
  readonly otherDatabases: ReadonlyMap<number, number>;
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

export function createTimeline(streams: readonly CommandStream[]): Timeline {
  const startValues = new Map<TimedKey, string | undefined>();
  const all = streams.flatMap(({ node, database, commands, offsetMs }) => {
    const keys = new Map<ReplayedHold, TimedKey>();
    const toKey = (hold: ReplayedHold): TimedKey => {
      const { from, until, isDeleted, isTakenOver } = hold;
      const key = keys.get(hold) ?? { node, from: from + offsetMs, until: until + offsetMs, isDeleted, isTakenOver };
      keys.set(hold, key);
      return key;
    };
    if (commands.start !== null && database === null) {
      const { key, value, expiresAt } = commands.start;
      startValues.set(Object.assign(toKey(key), { expiresAt: expiresAt && expiresAt + offsetMs }), value);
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
        row: each.row,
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
  const ours = new Set(
    compared.flatMap(({ database, values }) => (database === null ? values.filter(mayBeToken) : [])),
  );
  const isOurs = ({ database, values }: TimedCommand): boolean =>
    database === null || values.some((each) => ours.has(each));
  const others = groupedBy(
    all.filter((each) => !isOurs(each)),
    ({ database }) => database ?? 0,
  );
  const copies = findCopies(all, streams);
  const copied = new Set(copies.map(({ node, token }) => `${node} ${token}`));
  const isCopy = ({ node, database, values }: TimedCommand): boolean =>
    database !== null && values.some((value) => copied.has(`${node} ${value}`));
  const commands = resolveRoles(all.filter((each) => isOurs(each) && !isCopy(each)));
  assignTokens(commands, startValues, new Set(streams.map(({ node }) => node)).size);
  const otherDatabases = new Map(Array.from(others, ([database, { length }]) => [database, length]));
  return { commands, startKeys: [...startValues.keys()], otherDatabases, copies };
}

/** A job that visits each tenant's database in turn releases one key before it writes the next. */
function findCopies(commands: readonly TimedCommand[], streams: readonly CommandStream[]): Copies[] {
  if (streams.every(({ database }) => database === null)) return [];
  const grants = commands.filter(({ role, isDone, values }) => role === "attempt" && isDone && values.some(mayBeToken));
  return [...groupedBy(grants, ({ node, values }) => `${node} ${values[0]}`).values()].flatMap((alike) => {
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
  const byScript = groupedBy(commands, ({ script }) => script?.id);
  const roles = new Map(Array.from(byScript, ([id, runs]) => [id, new Set(runs.map(({ role }) => role))]));
  return commands.filter((command) => {
    const { script, role, values } = command;
    const known = script === null ? undefined : roles.get(script.id);
    if (known?.has("attempt") && !known.has("release") && role !== "write") command.role = "attempt";
    else if (role !== "unclear") return true;
    else if (known?.has("release")) command.role = "release";
    else if (known?.has("extension") || (script?.hasTtl && values.length > 0)) command.role = "extension";
    return command.role !== "unclear" || values.length > 0;
  });
}

function assignTokens(
  commands: readonly TimedCommand[],
  startValues: ReadonlyMap<TimedKey, string | undefined>,
  nodeCount: number,
): void {
  const attempted = commands.flatMap(({ role, values }) => (role === "attempt" && values.length === 1 ? values : []));
  const known = new Set([...attempted, ...startValues.values()]);
  // A batch has the tokens of other locks too.
  const findValue = ({ values, role }: TimedCommand): string | undefined =>
    values.find((each) => known.has(each)) ?? (role === "attempt" || role === "extension" ? values[0] : undefined);
  const byValue = groupedBy(commands, findValue);
  const isShared = (value: string | undefined, uses: readonly TimedCommand[]): boolean => {
    if (value === undefined || !mayBeToken(value)) return false;
    const byNode = [...groupedBy(uses, ({ node }) => node).values()];
    if (THREAD_OWNER.test(value) && nodeCount > 1) return byNode.length > 1;
    const listHosts = (own: readonly TimedCommand[]) =>
      own.filter(({ role }) => role === "attempt").map(({ address }) => toHost(address));
    return byNode.every((own) => new Set(listHosts(own)).size <= 1);
  };
  const unshared: { command: TimedCommand; sender: string; host: string; group: string }[] = [];
  for (const [value, uses] of byValue) {
    const isToken = isShared(value, uses);
    const thread = THREAD_OWNER.exec(value ?? "")?.[1];
    for (const command of uses) {
      if (command.role === "write") continue;
      if (isToken) command.token = value as string;
      else if (value !== undefined || command.role === "attempt") {
        const sender = `${command.node} ${thread === undefined ? command.address : value}`;
        command.isInTurn = thread !== undefined;
        unshared.push({ command, sender, host: toHost(command.address), group: `${thread ?? value}` });
      }
    }
  }
  const matched = matchSenders(
    unshared.map(({ command: { node, at, role, isDone }, ...rest }) => ({ node, at, role, isDone, ...rest })),
  );
  for (const { command, sender } of unshared) command.token = INFERRED + matched.get(sender);

  for (const [key, value] of startValues) {
    const user = commands.find((each) => each.key === key && each.isDone && each.token !== "" && each.role !== "write");
    const thread = nodeCount > 1 ? THREAD_OWNER.exec(value ?? "")?.[1] : undefined;
    const sender = matched.get(`${key.node} ${value}`);
    key.token = user?.token ?? (sender && INFERRED + sender) ?? (thread && `${INFERRED}thread ${thread}`) ?? value;
  }
  assignTokensByConnection(commands);
}

/** A command without a known token belongs to its connection's last one, or to the key's if their hosts are the same. */
function assignTokensByConnection(commands: readonly TimedCommand[]): void {
  const lastTokens = new Map<string, string>();
  const writers = new Map<TimedKey | undefined, string>();
  for (const command of commands) {
    const { node, address, key, role, isDone, values } = command;
    const connection = `${node} ${address}`;
    if (role === "attempt" && isDone && key !== undefined) {
      key.token ??= command.token;
      writers.set(key, toHost(address));
    }
    if (command.token === "" && role !== "write") {
      const ofKey = isDone && writers.get(key) === toHost(address) ? key?.token : undefined;
      // Redisson's threads share a pool, over which the holder sets its lease with a script that has no token.
      const isLease = role === "extension" && command.script !== null && isDone;
      const ofHolder = isLease && (writers.get(key) ?? toHost(address)) === toHost(address) ? key?.token : undefined;
      command.token = ofHolder ?? lastTokens.get(connection) ?? ofKey ?? values[0] ?? "";
      if (command.token === "") command.role = "write";
    }
    if (command.role === "write") command.token = `${INFERRED}${toHost(address)} ${command.name}`;
    else lastTokens.set(connection, command.token);
  }
}
