// Infers which senders on different nodes are one client, where their values do not tell: they send the same kind of
// command at about the same time.

/** The commands of one attempt reach all nodes within this time. */
const SPREAD_MS_MAX = 1000;
/** A command is compared with this many before it, and as many after it. */
const NEIGHBORS_MAX = 12;
const SENDERS_MAX = 200;

/** Senders with different addresses are in step if their commands are this close. */
const IN_STEP_MS = 50;

interface SentAt {
  readonly node: string;
  readonly at: number;
  readonly role: string;
  readonly isDone: boolean;
  /** A client or an owner on one node. */
  readonly sender: string;
  readonly host: string;
  /** Only senders of one group can match, such as those with one thread ID or one name. */
  readonly group: string;
}

/** @returns for each sender, the one that stands for its client. A client has at most one sender on each node. */
export function matchSenders(commands: readonly SentAt[]): ReadonlyMap<string, string> {
  const scores = new Map<string, Map<string, number>>();
  // Contenders start at the same moments, so the outcome of their commands tells them apart better than the time does.
  const describe = ({ host, group, role }: SentAt): string => `${host} ${group} ${role}`;
  const byRole = Map.groupBy(commands, describe);
  const byOutcome = Map.groupBy(commands, (each) => `${describe(each)} ${each.isDone}`);
  for (const alike of [...byRole.values(), ...byOutcome.values()]) {
    alike.sort((a, b) => a.at - b.at);
    for (const [index, { node, at, sender }] of alike.entries()) {
      const neighbors = alike
        .slice(Math.max(0, index - NEIGHBORS_MAX), index + 1 + NEIGHBORS_MAX)
        .filter((other) => other.node !== node && Math.abs(other.at - at) <= SPREAD_MS_MAX);
      const weigh = (other: SentAt): number => 1 / (1 + Math.abs(other.at - at));
      // A command has one vote on each other node, so that a few coincidences cannot outweigh the rest.
      for (const candidates of Map.groupBy(neighbors, (other) => other.node).values()) {
        const total = candidates.reduce((sum, other) => sum + weigh(other), 0);
        for (const other of candidates) {
          const [first, second] = sender < other.sender ? [sender, other.sender] : [other.sender, sender];
          const own = scores.get(first) ?? new Map<string, number>();
          scores.set(first, own.set(second, (own.get(second) ?? 0) + (weigh(other) / total) ** 2));
        }
      }
    }
  }
  // By sender: its client's sender on each node.
  const clients = new Map(commands.map(({ node, sender }) => [sender, new Map([[node, sender]])]));
  const pairs = [...scores].flatMap(([first, own]) =>
    Array.from(own, ([second, score]) => ({ pair: [first, second], score })),
  );
  const unite = (pair: readonly string[], isAllowed = (): boolean => true): void => {
    const [one, other] = pair.map((sender) => clients.get(sender));
    if (one === undefined || other === undefined || [...other.keys()].some((node) => one.has(node))) return;
    for (const [node, sender] of isAllowed() ? other : []) {
      one.set(node, sender);
      clients.set(sender, one);
    }
  };
  for (const { pair } of pairs.sort((a, b) => b.score - a.score)) unite(pair);
  // A client can reach its nodes from different addresses, such as over two networks.
  const senders = [...Map.groupBy(commands, ({ sender }) => sender).values()].slice(0, SENDERS_MAX);
  for (const one of senders)
    for (const other of senders)
      if (one[0].group === other[0].group && one[0].host !== other[0].host)
        unite([one[0].sender, other[0].sender], () => areInStep(one, other));
  return new Map(Array.from(clients, ([sender, client]) => [sender, client.values().next().value ?? sender]));
}

/** Whether both sent the same commands at the same times. Timers that began together can do so for one kind of command. */
function areInStep(one: readonly SentAt[], other: readonly SentAt[]): boolean {
  return (
    one.length === other.length &&
    new Set(one.map(({ role }) => role)).size > 1 &&
    one.every(({ role, at }, index) => role === other[index]?.role && Math.abs(at - other[index].at) <= IN_STEP_MS)
  );
}
