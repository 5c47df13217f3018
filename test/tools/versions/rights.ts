import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestServer } from "../../support/servers/redis-server";
import { EVERY_FEATURE, FEATURES_OF_LOCKS, FEATURES_OF_READERS } from "./features";
import { everywhere, MAIN_JOB, type Step, same } from "./main-job";
import type { Role } from "./operators-page";
import { onStage } from "./stage";

/** How the operator's page limits a user to some locks. */
const SOME_KEYS = ["~orders:*", "~redlock:{guard}:*"];

/** Rights that change nothing, and that only some servers, keys or settings need. The steps here may not use them. */
const SITUATIONAL_READS = {
  "a node without RESP3": ["client|id"],
  "a Redis Cluster": ["cluster|info", "cluster|nodes", "cluster|slots", "asking", "pubsub|shardnumsub"],
  "reading by ordinary commands": ["hmget", "hscan"],
  "reading by script": ["hget", "hexists"],
  "large or unmeasured collections": ["object|encoding", "hkeys", "srandmember", "sscan"],
  "many short locks": ["exists"],
  "a process that keeps trying to acquire a lock": ["object|idletime"],
};

interface Uses {
  /** Of the console. */
  readonly env: Readonly<Record<string, string>>;
  readonly everything: Readonly<Record<string, Step>>;
  /** What needs no other keys than those of the locks and of the guard. */
  readonly withSomeKeys: Readonly<Record<string, Step>>;
  /** Expected refusals: scripts are tried before ordinary commands, and asking clients is optional. */
  readonly harmless: readonly string[];
}

const USES: Readonly<Record<Role, Uses>> = {
  Reader: {
    env: { REDLOCK_READ_ONLY: "1" },
    everything: FEATURES_OF_READERS,
    withSomeKeys: { "live list": MAIN_JOB["live list"] },
    harmless: ["command evalsha (toplevel)", "command publish (toplevel)"],
  },
  Operator: { env: {}, everything: EVERY_FEATURE, withSomeKeys: FEATURES_OF_LOCKS, harmless: [] },
};

/**
 * Does everything that a role is for, as a user with these rights; then what is left for one who may use some keys only.
 *
 * Rejects when a server refuses anything, and when the user has a right that is never used.
 *
 * @param user the words behind `ACL SETUSER`
 */
export async function tryRights(program: string, role: Role, user: readonly string[]): Promise<void> {
  const { everything, withSomeKeys } = USES[role];
  const used = await playAll(program, role, user, everything);
  const situational = Object.values(SITUATIONAL_READS).flat();
  const rights = user
    .filter((word) => word.startsWith("+"))
    .map((word) => word.slice(1))
    .filter((right) => !situational.includes(right));
  // Redis 6.0 counts a command with all its subcommands.
  const unused = rights.filter((right) => !used.has(right) && !used.has(right.replace(/\|.*/, "")));
  same(unused, [], "rights that are never used");
  const limited = user.flatMap((word) => (word === "~*" ? SOME_KEYS : word));
  await playAll(program, role, limited, withSomeKeys);
}

/** @returns the commands that were called, some of them by the test */
async function playAll(
  program: string,
  role: Role,
  user: readonly string[],
  features: Readonly<Record<string, Step>>,
): Promise<ReadonlySet<string>> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-users-"));
  const file = join(folder, "users.acl");
  writeFileSync(file, "");
  const prepare = async (servers: readonly TestServer[]) => {
    writeFileSync(file, `user ${user.join(" ")}\n`);
    const loaded = await usersAfter(servers, "LOAD");
    same(await usersAfter(servers, "SETUSER", ...user), loaded, "the user by ACL SETUSER, and by an ACL file");
    // Any database but 0 has to be selected, which takes a right.
    await everywhere(servers, (client) => client.select(1));
  };
  const password = user.find((word) => word.startsWith(">"))?.slice(1);
  const { env, harmless } = USES[role];
  const setup = {
    program,
    serverArgs: ["--aclfile", file],
    login: `${user[0]}:${password}@`,
    database: "/1",
    env,
    prepare,
  };
  const called = new Set<string>();
  try {
    await onStage(setup, async (stage) => {
      for (const [feature, use] of Object.entries(features)) {
        await use(stage).catch((cause: Error) => {
          throw new Error(`${feature}: ${cause.message}`, { cause });
        });
      }
      const refused = await refusals(stage.servers);
      // Before Redis 7.2, the ACL has no rule for NO-TOUCH.
      const harmful = refused.filter((refusal) => !harmless.includes(refusal) && !refusal.includes("client|no-touch"));
      same(harmful, [], "what the servers refused");
      const stats = await everywhere(stage.servers, (client) => client.info("commandstats"));
      for (const [, command = ""] of stats.join("\n").matchAll(/^cmdstat_([^:]+):/gm)) called.add(command);
    });
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return called;
}

/** Commands, keys and channels that users were refused, each once, with where they were asked for. */
async function refusals(servers: readonly TestServer[]): Promise<readonly string[]> {
  const logs = await everywhere(servers, (client) => client.call("ACL", "LOG", "128"));
  const entries = logs.flatMap((log) => (Array.isArray(log) ? (log as unknown[][]) : []));
  const texts = entries.map((entry) => {
    const field = (name: string) => entry[entry.indexOf(name) + 1];
    return `${field("reason")} ${field("object")} (${field("context")})`;
  });
  return [...new Set(texts)].sort();
}

/** Runs an ACL command on every server. @returns the users there are then, with sorted rules: Redis 7.0 lists them in any order */
async function usersAfter(servers: readonly TestServer[], ...command: readonly string[]): Promise<readonly unknown[]> {
  await everywhere(servers, (client) => client.call("ACL", ...command));
  const lists = await everywhere(servers, (client) => client.call("ACL", "LIST"));
  return lists.map((users) => (users as string[]).map((rules) => rules.split(" ").sort().join(" ")));
}
