import { userOnPage } from "../../tools/versions/operators-page";
import type { TestServer } from "./redis-server";

/** The ACLs of earlier manuals, which users still have. The Operator is the one without `MEMORY USAGE`, plus `HMGET`. */
const RELEASED = {
  "released Reader":
    "~* &__redis__:invalidate +ping +select +time +info +dbsize +config|get +hello +client|tracking +subscribe +pubsub|numsub +scan +type +pttl +getrange +hlen +hgetall +hmget +hscan +zcard +zrange +scard +smembers +llen +lrange +memory|usage",
  "released Operator":
    "~* &__redis__:invalidate &redlock:{guard}:handed:* &redisson_* +ping +select +time +info +dbsize +config|get +hello +client|info +client|tracking +subscribe +publish +pubsub|numsub +eval +evalsha +script|load +scan +type +pttl +pexpire +object|encoding +get +mget +getrange +strlen +set +del +hget +hmget +hgetall +hkeys +hlen +hexists +hstrlen +hrandfield +hset +hdel +zadd +zrem +zrange +zrank +zscore +zcard +smembers +scard +sismember +srem +lrange +llen +lpush",
};

export const REDIS_USERS = ["Reader", "Operator", "released Reader", "released Operator"] as const;

export type RedisUser = (typeof REDIS_USERS)[number];

/** The words behind `ACL SETUSER NAME` for this server. */
export async function listRules(server: TestServer, user: RedisUser): Promise<readonly string[]> {
  if (user !== "Reader" && user !== "Operator") return ["reset", "on", ">PASSWORD", ...RELEASED[user].split(" ")];
  const version = /redis_version:(\S+)/.exec(await server.client.info("server"))?.[1] ?? "";
  return userOnPage(user, { name: "Redis", version }).slice(1);
}

/** Creates or resets a user, and returns its URL. @param more further ACL rules */
export async function addRedisUser(server: TestServer, user: RedisUser, more: readonly string[] = []): Promise<string> {
  const name = user.replace(" ", "-");
  await server.client.call("ACL", "SETUSER", name, ...(await listRules(server, user)), ...more);
  return `redis://${name}:PASSWORD@127.0.0.1:${server.port}`;
}
