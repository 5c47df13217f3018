import type { Edit } from "./load-mutant";
import type { REAL_CHECKS } from "./real-stage";

/** What runs on the nodes with one rule taken out: only a real server can show it to be broken. */
export interface ScriptMutant {
  readonly name: string;
  readonly edit: Edit;
  readonly caughtBy: keyof typeof REAL_CHECKS;
}

const AUTO_GUARD = "engine/redis/lua/includes/auto-guard.lua";

const RECLAIM = "engine/redis/lua/reclaim.lua";

const QUARANTINE = "'missing'\n    guard.untilMs = guard.now + quarantineMs(guard.longestTtl)";

export const SCRIPT_MUTANTS: readonly ScriptMutant[] = [
  {
    name: "a waiter takes over whatever is there",
    edit: [
      "engine/redis/lua/acquire-queued.lua",
      "local isOwn = own and kind == 'string' and holds(resource, own)",
      "local isOwn = kind == 'string'",
    ],
    caughtBy: "those who queue leave keys of others alone",
  },
  {
    name: "a hand-over without a look",
    edit: [
      "engine/redis/lua/release-queued.lua",
      "local isOwn = kind == 'string' and (holds(resource, ARGV[1]) or own and holds(resource, own))",
      "local isOwn = kind == 'string'",
    ],
    caughtBy: "those who queue leave keys of others alone",
  },
  {
    name: "a key is handed on without a look",
    edit: ["engine/redis/lua/grant-next-waiter.lua", "if keyType(resource) ~= 'none' then return 1 end\n", ""],
    caughtBy: "those who queue leave keys of others alone",
  },
  {
    name: "a vote once given counts for ever",
    edit: ["engine/redis/health/health.ts", "this.guard.isCheckDue()", "false"],
    caughtBy: "a node that voted and was emptied since is found out",
  },
  {
    name: "the dead are served",
    edit: ["engine/redis/lua/includes/queue.lua", "if token and tonumber(aliveUntil) >= now then", "if token then"],
    caughtBy: "a key goes past the dead",
  },
  {
    name: "a late acquire of a waiter counts",
    edit: ["engine/redis/lua/acquire-queued.lua", "if last and tonumber(last) > tonumber(round) then", "if false then"],
    caughtBy: "late requests of a waiter change nothing",
  },
  {
    name: "a late release of a waiter counts",
    edit: [
      "engine/redis/lua/release-queued.lua",
      "if last and tonumber(last) > tonumber(ARGV[3]) then own = nil else removeWaiter(queue, waiters, ARGV[2]) end",
      "removeWaiter(queue, waiters, ARGV[2])",
    ],
    caughtBy: "late requests of a waiter change nothing",
  },
  {
    name: "no latest time of execution",
    edit: [
      "engine/redis/lua/includes/guard.lua",
      "if guard.deadline > 0 and guard.now > guard.deadline then return",
      "if false then return",
    ],
    caughtBy: "a vote asked too late is not given",
  },
  {
    name: "a latest time that never comes",
    edit: [
      "engine/redis/guard/server-time.ts",
      "Math.ceil(latest + limitMs) + 1;",
      "Math.ceil(latest + limitMs) + 86_400_000;",
    ],
    caughtBy: "a vote asked too late is not given",
  },
  {
    name: "a node without a marker is admitted",
    edit: [
      "engine/redis/lua/includes/guard.lua",
      QUARANTINE,
      QUARANTINE.replace("guard.now + quarantineMs(guard.longestTtl)", "0"),
    ],
    caughtBy: "an empty node is kept out",
  },
  {
    name: "the marker alone is believed",
    edit: ["engine/redis/lua/includes/guard.lua", "elseif guard.runId ~= runId then", "elseif false then"],
    caughtBy: "a node that restarts with its old marker is kept out",
  },
  {
    name: "everysec counts as durable",
    edit: ["engine/redis/health/facts.ts", 'when === "always"', 'when !== "no"'],
    caughtBy: "a file that is synced every second proves nothing",
  },
  {
    name: "memberships are not compared",
    edit: [
      "engine/redis/lua/includes/guard.lua",
      "if guard.membership ~= guard.clientMembership then",
      "if false then",
    ],
    caughtBy: "clients with other lists of masters do not both win",
  },
  {
    name: "a quarantine is never cut",
    edit: [
      "engine/redis/lua/includes/guard.lua",
      "if guard.untilMs > guard.now + quarantineMs(guard.longestTtl) then",
      "if false then",
    ],
    caughtBy: "a quarantine ends in spite of a clock that went back",
  },
  {
    name: "blind DEL in the script",
    edit: [
      "engine/redis/lua/includes/release-keys.lua",
      "if holds(keys[index], token) then",
      "if keyType(keys[index]) == 'string' then",
    ],
    caughtBy: "keys of others are left alone",
  },
  {
    name: "blind PEXPIRE in the script",
    edit: [
      "engine/redis/lua/includes/extend-keys.lua",
      "if mismatch then",
      "if mismatch and mismatch[2] ~= 'string' then",
    ],
    caughtBy: "keys of others are left alone",
  },
  {
    name: "extension by SET",
    edit: [
      "engine/redis/lua/includes/extend-keys.lua",
      "redis.pcall('PEXPIRE', keys[index], ttl)",
      "redis.call('SET', keys[index], token, 'PX', ttl)",
    ],
    caughtBy: "a node out of memory extends what it has",
  },
  {
    name: "fence written back whoever holds the lock",
    edit: ["engine/redis/lua/raise-fence.lua", "if mismatch then", "if mismatch and mismatch[2] ~= 'string' then"],
    caughtBy: "a fence is raised only for the holder",
  },
  {
    name: "a node without counters begins at 0",
    edit: [
      "engine/redis/lua/includes/fences.lua",
      "if not high then return nil end",
      "if not high then return 0, 0 end",
    ],
    caughtBy: "a node without counters issues no fence",
  },
  {
    name: "the run ID is not compared",
    edit: [
      AUTO_GUARD,
      "update('runId', 'server', 'run_id:', has('r'), 'restarted')",
      "update('runId', 'server', 'run_id:', has('r'), nil)",
    ],
    caughtBy: "a restart from an old snapshot gives no second holder",
  },
  {
    name: "evictions are no loss",
    edit: [AUTO_GUARD, "has('e'), 'evicted')", "has('e'), nil)"],
    caughtBy: "an eviction gives no second holder",
  },
  {
    name: "a time as a replica is no loss",
    edit: [AUTO_GUARD, "or cause, 'replica')", "or cause, nil)"],
    caughtBy: "a node that was a replica gives no second holder",
  },
  {
    name: "a missing marker is no loss",
    edit: [AUTO_GUARD, "  if cause then\n", "  if cause and stored then\n"],
    caughtBy: "a flush gives no second holder",
  },
  {
    name: "a known marker is not compared",
    edit: [AUTO_GUARD, "version ~= '' and string.sub(text, 1, #version) == version", "version ~= ''"],
    caughtBy: "a process that knows the marker finds a flush",
  },
  {
    name: "an empty restart is taken for a first use",
    edit: [AUTO_GUARD, "if sawRestart and tonumber", "if false and tonumber"],
    caughtBy: "an empty restart of the only node is no first use",
  },
  {
    name: "a loss keeps the marker's ID",
    edit: [
      AUTO_GUARD,
      "marker.id, marker.cause, marker.hasFences, isChanged = (isShared and process or nonce) .. guard.args[7],",
      "marker.id, marker.cause, marker.hasFences, isChanged = 'same',",
    ],
    caughtBy: "a flush gives no second holder",
  },
  {
    name: "an acquire ignores the grace period",
    edit: ["engine/redis/lua/includes/acquire-keys.lua", "first == last and not guard.graceMs", "first == last"],
    caughtBy: "a restarted node writes nothing but reclaims in its grace period",
  },
  {
    name: "a fenced acquire ignores the grace period",
    edit: ["engine/redis/lua/includes/acquire-fenced-keys.lua", "if guard.graceMs then", "if false then"],
    caughtBy: "a restarted node writes nothing but reclaims in its grace period",
  },
  {
    name: "a fair acquire ignores the grace period",
    edit: ["engine/redis/lua/acquire-queued.lua", "if guard.graceMs and", "if false and"],
    caughtBy: "a restarted node writes nothing but reclaims in its grace period",
  },
  {
    name: "a batch ignores the grace period",
    edit: ["engine/redis/lua/batch.lua", " and not guard.graceMs", ""],
    caughtBy: "a restarted node writes nothing but reclaims in its grace period",
  },
  {
    name: "a takeover ignores the grace period",
    edit: ["engine/redis/lua/includes/extend-keys.lua", "and guard.graceMs and", "and false and"],
    caughtBy: "a restarted node writes nothing but reclaims in its grace period",
  },
  {
    name: "a reclaim needs no grace period",
    edit: [RECLAIM, "if guard.graceMs and select", "if select"],
    caughtBy: "a reclaim writes only in the grace period, and only if it may",
  },
  {
    name: "every holder may reclaim",
    edit: [RECLAIM, " and ARGV[lock + 3] == '1'", ""],
    caughtBy: "a reclaim writes only in the grace period, and only if it may",
  },
  {
    name: "a reclaim replaces any key",
    edit: [RECLAIM, "if keyType(key) ~= 'none' and", "if false and"],
    caughtBy: "a reclaim replaces only a token that it took over, or that a waiter was handed",
  },
  {
    name: "a reclaim replaces a fair lock's holder",
    edit: [RECLAIM, "redis.call('PTTL', key) <= tonumber(life)", "true"],
    caughtBy: "a reclaim replaces only a token that it took over, or that a waiter was handed",
  },
  {
    name: "a reclaim waits behind the queue",
    edit: [RECLAIM, " and not isHandedOver(key, KEYS[index + width])", ""],
    caughtBy: "a reclaim replaces only a token that it took over, or that a waiter was handed",
  },
  {
    name: "a reclaim leaves the fence counters",
    edit: [RECLAIM, "reply == 0 and fence > 0", "false"],
    caughtBy: "a reclaim restores the TTL and the fence",
  },
  {
    name: "the default guard ignores a drain",
    edit: ["engine/redis/lua/includes/guard.lua", "string.sub(full, -6) == '|drain'", "false"],
    caughtBy: "a drained node grants nothing with the default guard",
  },
];
