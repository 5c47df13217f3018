// Joins the commands into *rounds*: the commands that a client sent to all nodes together, one on each node.

import { listRandomIds } from "../effect/same-holder";
import { findFirst } from "./senders";
import { CLOCK_ERROR_MS, type TimedCommand } from "./timeline";

/** A node's command belongs to a round only within this time of its start. */
const DELAY_MS_MAX = 5000;
/** Commands that are this close were sent together, even if a trace began between them. */
const SAME_ROUND_MS = 20;
const LATE_MS_MIN = 100;
const LONG_AGO = Number.NEGATIVE_INFINITY;
/** The delay of a node is measured with this many commands. */
const SAMPLE_MAX = 300;

export interface Round {
  /** A `clean_up` is the release after a failed attempt. */
  kind: TimedCommand["role"] | "clean_up";
  readonly token: string;
  /** The time of its first command. */
  readonly at: number;
  /** By node. */
  readonly commands: Map<string, TimedCommand>;
}

/**
 * A late node's first commands were sent before the trace began, and would be joined with later ones of their token.
 *
 * @param commands oldest first
 */
export function omitEarlierRounds(commands: readonly TimedCommand[], from: number): readonly TimedCommand[] {
  const sample = commands.slice(0, SAMPLE_MAX).filter(({ isInTurn }) => !isInTurn);
  const [reference = []] = [...Map.groupBy(sample, ({ node }) => node).values()].sort((a, b) => b.length - a.length);
  const delays = new Map(
    Array.from(
      Map.groupBy(sample, ({ node }) => node),
      ([node, own]) => {
        const nearest = own.flatMap(({ at, token, role }) => {
          const gaps = reference.flatMap((other) =>
            other.token === token && other.role === role ? at - other.at : [],
          );
          return gaps.sort((a, b) => Math.abs(a) - Math.abs(b)).slice(0, 1);
        });
        return [node, nearest.length > 1 ? (findMedian(nearest) ?? 0) : undefined];
      },
    ),
  );
  const first = Math.min(...[...delays.values()].flatMap((ms) => ms ?? []));
  const attempts = Map.groupBy(
    sample.filter(({ role }) => role === "attempt"),
    ({ node, token }) => `${node} ${token}`,
  );
  const precedesAttempts = ({ node, token, at }: TimedCommand): boolean =>
    at < (attempts.get(`${node} ${token}`)?.[0].at ?? Number.NEGATIVE_INFINITY);
  const hasRound = ({ node, token, role, at }: TimedCommand): boolean =>
    sample.some(
      (each) =>
        each.node !== node && each.token === token && each.role === role && (each.at < at || precedesAttempts(each)),
    );
  // No other node ran it earlier, and its node gets such a command again.
  const isOrphan = ({ token, role, at, node }: TimedCommand): boolean => {
    const alike = sample.filter((each) => each.token === token && each.role === role);
    return alike[0]?.at === at && alike.some((each) => each.node === node && each.at > at);
  };
  return commands.filter((command) => {
    const delayMs = (delays.get(command.node) ?? first) - first;
    const isEarly = delayMs > SAME_ROUND_MS && command.at < from + delayMs && listRandomIds(command.token).length > 0;
    if (!(delayMs > LATE_MS_MIN)) return !isEarly || !isOrphan(command);
    if (command.at < from + delayMs - SAME_ROUND_MS) return false;
    // A command can be later than usual, as when its script had to be loaded first.
    return !precedesAttempts(command) || hasRound(command);
  });
}

/**
 * The command of a node that is not in step belongs to the latest round, since a client may stop asking once a quorum
 * is impossible, unless an earlier attempt is still under way.
 *
 * @param commands oldest first
 * @param startTimes by node: when its trace began
 * @param errorMs how far the times of two nodes can be off
 * @returns their rounds, oldest first
 */
export function joinRounds(
  commands: readonly TimedCommand[],
  startTimes: ReadonlyMap<string, number>,
  errorMs: number,
): Round[] {
  const byToken = [...Map.groupBy(commands, ({ token }) => token).values()];
  const inTurn = byToken.filter((own) => own[0].isInTurn && own.some(({ node }) => node !== own[0].node));
  const joined = new Set(inTurn.flat());
  const describe = ({ token, role, name }: TimedCommand): string => `${role} ${role === "write" ? name : ""} ${token}`;
  const kinds = new Map(
    Array.from(Map.groupBy(commands, describe), ([kind, alike]) => {
      return [kind, { inStep: findNodesInStep(alike), rounds: [] as Round[], nextIndexes: new Map<string, number>() }];
    }),
  );
  // By node and client: the start of its latest round there.
  const reached = new Map<string, number>();
  for (const command of commands) {
    const alike = kinds.get(describe(command));
    if (alike === undefined || joined.has(command)) continue;
    const { inStep, rounds, nextIndexes } = alike;
    const { node, at, role, token, host, connectionName, isTokenless } = command;
    const sender = `${node} ${host} ${connectionName}`;
    let index = nextIndexes.get(node) ?? 0;
    if (!inStep.has(node)) while (index < rounds.length - 1 && !isUnderWay(rounds[index], at)) index += 1;
    const earliest = Math.max(
      at - DELAY_MS_MAX,
      // The node's command of a round from before its trace was not seen, unless it is the next one to arrive.
      Math.min(at - SAME_ROUND_MS - errorMs, (startTimes.get(node) ?? 0) + SAME_ROUND_MS + errorMs),
      // Without a token, only the order of a client's commands keeps it out of a round that skipped this node.
      (isTokenless ? (reached.get(sender) ?? LONG_AGO) : LONG_AGO) - SAME_ROUND_MS,
    );
    while ((rounds[index]?.at ?? at) < earliest) index += 1;
    const round = rounds[index] ?? { kind: role, token, at, commands: new Map() };
    round.commands.set(node, command);
    rounds[index] = round;
    nextIndexes.set(node, index + 1);
    reached.set(sender, round.at);
  }
  const all = [...inTurn.flatMap(joinInTurn), ...[...kinds.values()].flatMap(({ rounds }) => rounds)];
  return all.sort((a, b) => a.at - b.at);
}

/**
 * The nodes that have skipped none of these alike commands, however late they arrive: each ran as many as any other, or
 * follows at a steady delay and lacks only those after the end of the trace.
 */
function findNodesInStep(alike: readonly TimedCommand[]): ReadonlySet<string> {
  const byNode = Map.groupBy(alike, ({ node }) => node);
  const most = byNode.values().reduce((a, b) => (b.length > a.length ? b : a));
  const follows = (own: readonly TimedCommand[], skipped: number, delayMs: number): boolean =>
    own.every(({ at }, index) => Math.abs(at - delayMs - (most[skipped + index]?.at ?? 0)) <= SAME_ROUND_MS);
  // Regular commands also look delayed on a node that skipped the first ones.
  const isInStep = (own: readonly TimedCommand[]): boolean =>
    own.length > 2 &&
    follows(own, 0, (own[0]?.at ?? 0) - (most[0]?.at ?? 0)) &&
    !follows(own, most.length - own.length, 0);
  return new Set([...byNode].flatMap(([node, own]) => (own.length === most.length || isInStep(own) ? node : [])));
}

/** Whether an attempt is recent and no node has refused it, so that its other commands are still to come. */
function isUnderWay(round: Round | undefined, at: number): boolean {
  return round?.kind === "attempt" && at - round.at < LATE_MS_MIN && listRefused(round).length === 0;
}

/**
 * Redisson asks one node after another, and skips some. It may wait on a node that refuses, and ask it again: the round
 * then keeps only the last command on that node.
 */
function joinInTurn(commands: readonly TimedCommand[]): Round[] {
  const rounds: Map<string, TimedCommand>[] = [];
  const latestByRole = new Map<string, Map<string, TimedCommand>>();
  const lastTimes = new Map<string, number>();
  for (const command of commands) {
    const { node, role, at } = command;
    let round = latestByRole.get(role);
    if (round === undefined || !isSameTurn([...round.values()], command, lastTimes.get(node))) {
      round = new Map();
      rounds.push(round);
    }
    round.delete(node);
    latestByRole.set(role, round.set(node, command));
    lastTimes.set(node, at);
  }
  return rounds
    .map((round): Round => {
      const [{ role, token, at }] = [...round.values()] as [TimedCommand];
      return { kind: role, token, at, commands: round };
    })
    .sort((a, b) => a.at - b.at);
}

/** @param sent a round so far, oldest first @param lastAt the token's previous command on the same node */
function isSameTurn(sent: readonly TimedCommand[], { node, role, at }: TimedCommand, lastAt = 0): boolean {
  const earlier = sent.find((each) => each.node === node);
  if (earlier === undefined) return sent.every((each) => lastAt <= each.at + CLOCK_ERROR_MS) || role === "attempt";
  if (role !== "attempt" || earlier.isDone) return false;
  // It releases its keys before it starts anew.
  const grants = sent.filter(({ isDone }) => isDone);
  return grants.length === 0 ? earlier === sent.at(-1) : grants.some(({ key }) => key !== undefined && key.until > at);
}

/** The time from a round's first command to its last. */
export function measureSpreadMs({ at, commands }: Round): number {
  return Math.max(...Array.from(commands.values(), (command) => command.at)) - at;
}

/** Without a random token, commands that are far apart may be those of two rounds. */
export function mayBeMixed(round: Round): boolean {
  return listRandomIds(findFirst(round).values.join()).length === 0 && measureSpreadMs(round) > LATE_MS_MIN;
}

export function listDone({ commands }: Round): TimedCommand[] {
  return [...commands.values()].filter(({ isDone }) => isDone);
}

/** The commands of an attempt that a key was in the way of. A script may accept a key with its own token. */
export function listRefused({ commands }: Round): TimedCommand[] {
  return [...commands.values()].filter(({ isDone, key, findsOwnToken }) => !isDone && key && !findsOwnToken);
}

export function findTtlMs({ commands }: Round): number | undefined {
  return [...commands.values()].find(({ ttlMs }) => ttlMs !== undefined)?.ttlMs;
}

export function findMedian(numbers: readonly number[]): number | undefined {
  return numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)];
}
