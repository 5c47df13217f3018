// The least that follows locks on several masters: tracking, one batched read per node every 250 ms, and a vote count.
// Argument: a JSON list of ports.

import { Redis } from "ioredis";

const READ_EVERY_MS = 250;

/** @type {number[]} */
const ports = JSON.parse(process.argv[2] ?? "[]");
/** The last known key of each lock on each node. @type {Map<string, ({ token: string, endsAt: number } | null)[]>} */
const keys = new Map();
/** The most votes that one token has, by lock. @type {Map<string, number>} */
const votes = new Map();

/** @param {number} port @param {number} index @returns reads the node's changed keys, and returns their names */
async function follow(port, index) {
  const reads = new Redis({ port, protocol: 2 });
  const reports = new Redis({ port, protocol: 2 });
  /** @type {Set<string>} */
  const changed = new Set();
  reports.on("messageBuffer", (_channel, names) => {
    if (Array.isArray(names)) for (const name of names) changed.add(String(name));
  });
  await reports.call("CLIENT", "TRACKING", "ON", "REDIRECT", await reports.client("ID"), "BCAST");
  await reports.subscribe("__redis__:invalidate");
  return async () => {
    const names = [...changed];
    changed.clear();
    const pipeline = reads.pipeline();
    for (const name of names) pipeline.get(name).pttl(name);
    const replies = (await pipeline.exec()) ?? [];
    for (const [at, name] of names.entries()) {
      const [token, ttlMs] = [replies[2 * at]?.[1], replies[2 * at + 1]?.[1]];
      const onNodes = keys.get(name) ?? ports.map(() => null);
      onNodes[index] = typeof token === "string" ? { token, endsAt: Date.now() + Number(ttlMs) } : null;
      keys.set(name, onNodes);
    }
    return names;
  };
}

/** @param {string} name */
function countVotes(name) {
  const tokens = (keys.get(name) ?? []).flatMap((key) => key?.token ?? []);
  if (tokens.length > 0) {
    votes.set(name, Math.max(...tokens.map((token) => tokens.filter((other) => other === token).length)));
    return;
  }
  keys.delete(name);
  votes.delete(name);
}

const readers = await Promise.all(ports.map(follow));
setInterval(async () => {
  const changed = await Promise.all(readers.map((read) => read()));
  for (const name of new Set(changed.flat())) countVotes(name);
}, READ_EVERY_MS);
