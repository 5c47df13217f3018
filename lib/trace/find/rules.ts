// Every finding of a lock's trace. The answer lists those of one level in this order. In the examples, A and B are
// clients, and a to e are nodes.

import { countOf, joinWithAnd, type LockFinding, readableKey } from "@/lib/contract";
import { formatMs, formatTtl } from "../join/measures";
import { nameNodes, type Phrases } from "./finding";
import * as commands from "./tests/commands";
import type { Test } from "./tests/each-client";
import * as holders from "./tests/holders";
import * as nodes from "./tests/nodes";
import * as otherLocks from "./tests/other-locks";

export interface Rule {
  readonly kind: string;
  readonly example: string;
  readonly level: LockFinding["level"];
  /** The findings that this one explains, and that the answer therefore leaves out. */
  readonly supersedes?: readonly string[];
  readonly test: Test;
  sentence(finding: Phrases): string;
  readonly fix?: string | ((finding: Phrases) => string);
}

const EXPIRY = ["outlasts_ttl", "expired"];
const LOSS = [...EXPIRY, "lost_keys", "lost_lock"];
const NO_QUORUM = ["own_keys", "leftover_keys", "split_vote"];

const LONGER_TTL = "Renew the lock or raise its TTL";
const COMPARE = "delete the key only if it still has your own unique token, in one script";
const CLEAN_UP = "After a failed attempt, release on every node, and use a new token for each attempt.";
const LIKE_A_POOL =
  "One client with a connection pool would look the same. To tell, give each process its own connection name, and trace again.";
const PLAIN_DELETERS: Readonly<Record<string, string>> = {
  other:
    "Another client sent it, judging by its host or connection name. That can be deliberate, but if the holder was still working, two clients could work at once.",
  unnamed: `It came from another connection than the acquire. ${LIKE_A_POOL}`,
};

/** MONITOR omits what Redis rejects, so a node's errors may explain why it ran nothing. */
function describeErrors({ items }: Phrases): string {
  return items.length === 0 ? "" : ` ${joinWithAnd(items)} errors are rising there, from this or another client.`;
}

export const RULES: readonly Rule[] = [
  {
    kind: "data_key",
    example: "A sends SET NX to a key that holds a JSON document",
    level: "guess",
    test: commands.ofMistake("data_key", ({ content }) => ({ items: [content] })),
    sentence: ({ items }) =>
      `This key may be data: it holds ${items[0]}, which is not what the refused clients would write.`,
    fix: "Give the lock another name, unless the key is meant to refuse a repeated request, and do not delete it.",
  },
  {
    kind: "shared_token",
    example: "A and B both use the token worker-1, with a script that lets the same token in again",
    level: "harm",
    supersedes: [...LOSS, "deleted_by_other"],
    test: holders.sharesToken,
    sentence: ({ Who, level }) =>
      `${Who} use the same token, so each counts as the holder, and they ${level === "guess" ? "may have " : ""}held the lock at once.`,
    fix: "Give each acquire a random token of its own.",
  },
  {
    kind: "unconditional_write",
    example: "B sends SET without NX while A holds the key, and A's release finds B's value",
    level: "harm",
    supersedes: [...LOSS, "deleted_by_other", "shortened_ttl", "reentered", "uncertain", "plain_delete"],
    test: holders.overwrites,
    sentence: ({ Who, keys, level, variant }) =>
      level === "guess"
        ? "Several connections wrote the key without NX, one over the other's value, so they may be two holders."
        : `${Who} wrote over ${keys} without NX, so ${level === "harm" && variant !== "unproven" ? "they held the lock" : "both could work"} at once.`,
    fix: ({ level }) =>
      level === "guess"
        ? LIKE_A_POOL
        : "Acquire with SET key token NX PX milliseconds, and do not work if that is refused.",
  },
  {
    kind: "outlasts_ttl",
    example: "A acquires for 2s, and releases after 3s",
    level: "harm",
    supersedes: ["expired", "lost_lock"],
    test: holders.outlastsTtl,
    sentence({ who, whom, ms = 0, ttlMs, count, level, pick }) {
      const times =
        ttlMs === undefined
          ? `${pick("it", "one")} still used the lock ${formatMs(ms)} after its end`
          : `${formatMs(ms)} passed without a renewal, with a TTL of ${formatMs(ttlMs)}`;
      if (level === "guess")
        return `The work of ${who} may outlast the TTL: the lock expired, and a later command may have been its release.`;
      const overlap = count === 0 ? "" : ` Meanwhile, ${pick(whom, "another holder")} had the lock.`;
      return `The work of ${who} outlasts the TTL: ${times}.${overlap}`;
    },
    fix: ({ items: [longer] }) =>
      longer === undefined
        ? `${LONGER_TTL}.`
        : `${LONGER_TTL}. Another client sets ${longer}, so check the unit, and the host's clock if it sends an absolute time.`,
  },
  {
    kind: "deleted_by_other",
    example: "B is refused, and sends DEL; A's next extension finds no key",
    level: "harm",
    supersedes: ["expired", "lost_keys", "lost_lock"],
    test: holders.deletesOthers,
    sentence({ Who, keys, count, level, provesOverlap }) {
      const deleted = `${level === "guess" ? "may have " : ""}deleted ${keys}`;
      const overlap =
        count > 0 ? ", and then held the lock at the same time" : ", so two clients held the lock at once";
      return `${Who} ${deleted}${count > 0 || provesOverlap ? overlap : ""}.`;
    },
    fix({ level, variant, items: [command], pick }) {
      const sends = `${pick("it sends", "each sends")} ${command} without ${command === "a script" ? "a token of its own" : "comparing the token"}`;
      if (level === "guess" && variant === "late")
        return `An earlier holder's TTL had run out. ${LONGER_TTL}, and ${COMPARE}.`;
      if (level === "guess")
        return `That may be the holder's own release, through a pool or a worker. Otherwise two clients could work at once: ${COMPARE}.`;
      if (variant === "late")
        return `After its own TTL had run out, ${sends.replace("sends", "sent")}. ${LONGER_TTL}, and ${COMPARE}.`;
      return variant === "refused"
        ? `After a refused attempt, ${sends}. Make it ${COMPARE}.`
        : `Without holding that key, ${sends}. If that is a clean-up job or a cache flush, exclude this name. Otherwise ${COMPARE}.`;
    },
  },
  {
    kind: "mismatched_release",
    example: 'A acquires with "token" in quotes, and releases without them',
    level: "fault",
    supersedes: EXPIRY,
    test: commands.ofMistake("mismatched_release", ({ moments }, { join }) => join.holds.length > 0 && { moments }),
    sentence: () =>
      "The release does not match: the holder sent another value than it had acquired with, so the lock stays until it expires.",
    fix: "Compare the two values, including any quotes that a serializer adds.",
  },
  {
    kind: "rejected",
    example: "A sends SET key token NX PX 1500.5",
    level: "fault",
    supersedes: [...EXPIRY, "failing_script"],
    test: commands.isRejected,
    sentence: ({ who, items }) => `The server rejects the ${joinWithAnd(items)} of ${who}, so it changes nothing.`,
    fix: ({ variant }) =>
      variant === "comparison"
        ? "IFEQ needs Redis 8.4 or Valkey 8.1. On an older server, compare the token in a script."
        : "Correct its arguments. A TTL must be a whole number above zero.",
  },
  {
    kind: "nodes_reject",
    example: "c, d and e are out of memory, and A's script sets the key only on a and b",
    level: "fault",
    supersedes: [...NO_QUORUM, "lost_lock", "failing_script"],
    test: nodes.rejectsWrites,
    sentence: (found) =>
      `${found.Where} ${found.level === "guess" ? "may reject the lock's writes" : "granted no attempt"}, although no key was in the way${found.level === "harm" ? ", so nobody can acquire the lock" : ""}.${describeErrors(found)}`,
    fix: ({ items }) =>
      items.includes("OOM")
        ? "Free memory there, or raise maxmemory."
        : "Find out why the write is rejected there: see the errors on Nodes, and the application's log.",
  },
  {
    kind: "no_replica",
    example: "A sends WAIT 1 1000 after its acquire, while the replicas are suspended",
    level: "harm",
    test: otherLocks.waitsForReplica,
    sentence: ({ Who, where, pick }) =>
      `${Who} ${pick("waits", "wait")} for more replicas after each acquire than ${where} has in sync. So ${pick("its", "their")} acquires stall or fail.`,
    fix: "Bring the replicas back in sync: Nodes shows the state of each.",
  },
  {
    kind: "databases_as_nodes",
    example: "A writes one token to databases 0 to 4 of a",
    level: "fault",
    supersedes: [...NO_QUORUM, "nodes_missed", "databases", "keys_left"],
    test: nodes.countsDatabasesAsNodes,
    sentence: ({ Who, where, databases = [], pick }) =>
      `${Who} ${pick("writes", "write")} each attempt to databases ${joinWithAnd(databases.map(String))} of ${where}, and so probably ${pick("counts", "count")} them as a quorum. They are one server, and fail together.`,
    fix: "Configure independent masters, the same for every client.",
  },
  {
    kind: "separate_nodes",
    example: "A locks only on a, and B only on b",
    level: "harm",
    supersedes: ["nodes_missed"],
    test: holders.usesSeparateNodes,
    sentence: ({ Who, items }) =>
      `${Who} may have held the lock at the same time. They kept keys at once, on ${items.join(", and on ")}.`,
    fix: "Give every client the same masters and database, and let it require a majority of them.",
  },
  {
    kind: "grants_missed",
    example: "A acquires on all nodes, and extends only on a and b",
    level: "fault",
    supersedes: LOSS,
    test: nodes.missesGrantedNodes,
    sentence: (found) =>
      `${found.Where} ran no ${found.variant} of ${found.who}, although ${found.nodes?.length === 1 ? "it" : "they"} ${found.level === "guess" ? "may have" : "had"} granted the lock.${describeErrors(found)}`,
    fix: ({ variant }) => `Send each ${variant} to every node, and check the client's log for errors from these.`,
  },
  {
    kind: "shortened_ttl",
    example: "A renews with PEXPIRE key 30 instead of EXPIRE key 30",
    level: "fault",
    supersedes: EXPIRY,
    test: commands.hasShortenedTtl,
    sentence: ({ count }) => `A command shortened the TTL, and the lock expired ${countOf(count, "time")}.`,
    fix: "If that command is meant as a renewal, check its unit: two clients could work at once.",
  },
  {
    kind: "lost_keys",
    example: "c evicts A's key, and B acquires on c, d and e",
    level: "harm",
    supersedes: ["expired", "lost_lock"],
    test: holders.losesKeys,
    sentence: ({ Who, whom, where, nodes: lost = [] }) =>
      `${Who} and ${whom} may have held the lock at the same time. The first had lost its key${lost.length > 0 ? ` on ${where}` : ""} within its TTL.`,
    fix: "Find what removed the key: an eviction, a flush, a restart, an overwrite or a deletion. History lists what the console saw.",
  },
  {
    kind: "lost_lock",
    example: "A renews every second, but the key is gone",
    level: "harm",
    supersedes: ["expired", "failing_script"],
    test: holders.keepsExtending,
    sentence: ({ Who, count, level, pick }) =>
      `${Who} ${level === "guess" ? "may have" : pick("has", "have")} lost the lock, and may still be working: ${pick("its", "their")} last ${count} extensions failed, and no release followed.`,
    fix: "Make the client check the result of each extension, and stop its work or acquire again when one fails.",
  },
  {
    kind: "nodes_missed",
    example: "A sends its attempts only to a and b",
    level: "fault",
    supersedes: ["split_vote"],
    test: nodes.missesNodes,
    sentence(found) {
      const { Where, Who, where, who, count, items, variant, pick } = found;
      if (variant === "waiting")
        return `${Who} may be waiting for ${nameNodes(items)}, which ${items.length > 1 ? "are" : "is"} down. A client that asks in turn reaches ${where} only after that.`;
      const all = count === 1 ? "its attempt had no" : `none of ${pick("its", "their")} ${count} attempts had a`;
      const kept =
        variant === "kept"
          ? ` ${pick("It kept its", "Each kept its")} keys, so it may count only the other nodes.`
          : "";
      return `${Where} ran no command of ${who}${count > 0 ? `, so ${all} quorum` : ""}.${kept}${describeErrors(found)}`;
    },
    fix: ({ variant }) =>
      variant === "waiting"
        ? "Restore what is down, and trace again. Keep the client's timeout for each node far below the TTL."
        : "Check the client's list of masters, and its login and network path to these nodes.",
  },
  {
    kind: "databases",
    example: "A uses database 1 on c, d and e",
    level: "fault",
    test: (facts) => [...nodes.usesOtherDatabase(facts), ...nodes.usesSeparateDatabase(facts)],
    sentence: ({ Who, whom, where, variant, databases = [], pick }) =>
      variant === "separate"
        ? `${Who} ${pick("locks", "lock")} this name in database ${databases[0]}, and so ${pick("does", "do")} not exclude ${whom}. They may be meant to, unless they are separate applications.`
        : `${Who} ${pick("uses", "use")} database ${joinWithAnd(databases.map(String))} on ${where}, where ${pick("its", "their")} keys do not exclude the clients of the configured database.`,
    fix: "Give every client the same database on each master.",
  },
  {
    kind: "too_late",
    example: "A's commands reach c, d and e after it has given up",
    level: "fault",
    supersedes: ["slow_node"],
    test: nodes.isTooLate,
    sentence: ({ who, where, ms = 0, ttlMs = 0, variant, count, level }) =>
      `The commands of ${who} ${level === "guess" ? "may have " : ""}reached ${where} up to ${formatMs(ms)} later than the first node, ${variant === "ttl" ? `which exceeds its ${formatTtl(ttlMs)}` : `and its release followed after ${formatMs(ttlMs)}`}. So ${countOf(count, "attempt")} had no quorum in time.`,
    fix: ({ variant }) =>
      `Remove that delay, or ${variant === "ttl" ? "ask the nodes in parallel and raise the TTL" : "raise the client's timeout for each node"}.`,
  },
  {
    kind: "own_keys",
    example: "A retries with one token, and never removes the keys that it got",
    level: "fault",
    supersedes: ["keys_left", "split_vote"],
    test: nodes.isRefusedBy("own"),
    sentence: ({ who, where, count, pick }) =>
      `None of the ${count} attempts of ${who} had a quorum: ${pick("it", "each")} was refused by its own earlier keys on ${where}.`,
    fix: CLEAN_UP,
  },
  {
    kind: "leftover_keys",
    example: "keys of two dead clients are on a, b and c",
    level: "fault",
    supersedes: ["split_vote"],
    test: nodes.isRefusedBy("leftover"),
    sentence: ({ who, where, count }) =>
      `None of the ${count} attempts of ${who} had a quorum, although no holder was in the way: leftover keys on ${where} refused them.`,
    fix: "Those keys refuse every client until they expire. Make each client release on every node after a failed attempt.",
  },
  {
    kind: "split_vote",
    example: "A, B and C each get one or two nodes, and retry at the same moment",
    level: "guess",
    test: nodes.isRefusedBy("attempt"),
    sentence: ({ who, count }) =>
      `None of the ${count} attempts of ${who} had a quorum: contending attempts split the nodes between them. That may be chance.`,
    fix: "Release on every node as soon as an attempt fails, and retry after a random delay.",
  },
  {
    kind: "keys_left",
    example: "A gets d and e, and does not release them",
    level: "fault",
    test: nodes.leavesKeys,
    sentence: ({ who, where }) =>
      `Failed attempts of ${who} left their keys on ${where}, where they refuse every client until they expire.`,
    fix: CLEAN_UP,
  },
  {
    kind: "ttls",
    example: "A sends PX 5000 to a, b and c, and EX 5000 to d and e",
    level: "fault",
    test: nodes.setsDifferentTtls,
    sentence: ({ Who, items, pick }) => `${Who} ${pick("sets", "set")} different TTLs: ${items.join(", and ")}.`,
    fix: "Send the same TTL, in the same unit, to every node.",
  },
  {
    kind: "slow_node",
    example: "every command of A reaches e 1.5s after the others",
    level: "fault",
    test: nodes.hasSlowNode,
    sentence: ({ who, where, ms = 0, level }) =>
      `The commands of ${who} ${level === "guess" ? "may " : ""}reach ${where} up to ${formatMs(ms)} late.`,
    fix: "Check the network path and the load there. A late key can refuse the next attempt.",
  },
  {
    kind: "separate_expire",
    example: "A sends SETNX, and then EXPIRE",
    level: "fault",
    test: commands.ofMistake("separate_expire", ({ count }, { durationMs: ms }) => ({ count, ms })),
    sentence: ({ count, ms = 0 }) =>
      `The TTL was set in a second step (${countOf(count, "time")} in ${formatMs(ms)}), so a crash in between leaves a lock that never expires, and a client that sets it after a refusal keeps the lock alive.`,
    fix: "Set both at once, with SET key token NX PX milliseconds.",
  },
  {
    kind: "removed_ttl",
    example: "A renews with SET key token XX",
    level: "fault",
    test: commands.hasRemovedTtl,
    sentence: ({ Who }) => `${Who} removed the lock's TTL with SET, so the lock never expires if its holder crashes.`,
    fix: "Renew with PEXPIRE, or add PX to that SET.",
  },
  {
    kind: "deadlock",
    example: "A renews this lock and asks for another, which B renews while it asks for this one",
    level: "guess",
    test: otherLocks.mayBeDeadlocked,
    sentence: ({ Who, who, whom, names: [name = ""] = [] }) =>
      `${Who} and ${whom} may be deadlocked: ${who} holds this lock and keeps asking for ${readableKey(name)}, which ${whom} holds while it asks for this one.`,
    fix: "Unless they are leaders that stand by for each other, make both acquire the locks in the same order.",
  },
  {
    kind: "other_name",
    example: "A takes lock:stock, and B prod:lock:stock",
    level: "guess",
    test: otherLocks.mayUseOtherName,
    sentence: ({ Who, names: [name = ""] = [], pick }) =>
      `${Who} ${pick("locks", "lock")} ${readableKey(name)} instead, which may be meant as this lock. The two names do not exclude each other.`,
    fix: "Unless it belongs to another application or tenant, give all clients the same name and key prefix.",
  },
  {
    kind: "failing_script",
    example: "A's script first reads a key of another shard",
    level: "guess",
    supersedes: ["uncertain"],
    test: commands.mayFailInScript,
    sentence: ({ who, count, items }) =>
      `The scripts of ${who} may be failing: ${count} ran without effect, and ${joinWithAnd(items)} errors rise at about the same rate.`,
    fix: "Look for the error in the client's log. On a Redis Cluster, all keys of a script need the same hash tag.",
  },
  {
    kind: "counter",
    example: "A sends INCR",
    level: "remark",
    supersedes: ["uncertain"],
    test: commands.ofTotals(({ isCounter }) => isCounter && {}),
    sentence: () =>
      "The key is used as a counter. MONITOR shows no replies, so the trace cannot tell who holds it or was refused.",
  },
  {
    kind: "uncertain",
    example: "FLUSHDB, or RENAME",
    level: "remark",
    test: commands.ofTotals((each) => each.isUncertain && !commands.isQueue(each) && {}),
    sentence: () =>
      "The key was overwritten, or changed in a way that the trace cannot follow, so it cannot tell who held the lock at all times.",
  },
  {
    kind: "reentered",
    example: "a Redisson thread locks twice, and unlocks once",
    level: "remark",
    supersedes: ["expired"],
    test: commands.endsReentered,
    sentence: () =>
      "The holder re-entered the lock: one thread acquired it again while holding it. It is not released until that thread has unlocked once for each acquire, and it does not keep out other work on that thread.",
  },
  {
    kind: "expired",
    example: "A acquires for 2s, and sends nothing more",
    level: "remark",
    test: holders.hasExpired,
    sentence: ({ count }) => `The lock expired under its holder ${countOf(count, "time")}. That can be deliberate.`,
    fix: "Otherwise, check in the logs whether the work was still running at the expiry. If so, two clients could work at once: renew the lock or raise its TTL. If not, the holder crashed, or its release failed or named another key, as when it lacks the client's key prefix.",
  },
  {
    kind: "plain_delete",
    example: "A releases with DEL",
    level: "remark",
    test: holders.hasPlainDelete,
    sentence: ({ count }) =>
      count === 0
        ? "The key was deleted with a plain command, which removes it whoever holds it."
        : `The key was deleted in one command with ${countOf(count, "other key")}, whoever held it.`,
    fix: ({ variant = "" }) => PLAIN_DELETERS[variant] ?? "",
  },
  {
    kind: "saturated",
    example: "ten workers take turns, without a pause",
    level: "remark",
    test: holders.isSaturated,
    sentence: ({ count, ms = 0 }) => `The lock was held for ${count}% of ${formatMs(ms)}, so its clients wait.`,
    fix: "If they wait too long, do less work under the lock, split it into several names, or queue the work.",
  },
  {
    kind: "silent_holder",
    example: "the key keeps its value, and nobody renews it",
    level: "remark",
    test: commands.ofTotals((each, facts) => commands.listHolders(each, facts)?.length === 0 && {}),
    sentence: () => "No renewal was recognized, but the holder may still be running.",
  },
  {
    kind: "no_refusal",
    example: "only the holder sends commands",
    level: "remark",
    // Any other client may have read the key and given up, which MONITOR does not show.
    test: commands.ofTotals(
      (each, facts) =>
        each.refused.count === 0 && commands.listHolders(each, facts)?.length === each.clients.length && {},
    ),
    sentence: () => "No refusal was seen, but clients may be waiting without sending commands.",
  },
];
