import { type Role, userOnPage } from "../../tools/versions/operators-page";
import type { TestServer } from "./redis-server";

/** The users of the manual, and the Operator as it was before it had `MEMORY USAGE`. */
export const REDIS_USERS = {
  Reader: { role: "Reader", changes: [] },
  Operator: { role: "Operator", changes: [] },
  "released Operator": { role: "Operator", changes: ["-memory"] },
} as const satisfies Record<string, { role: Role; changes: readonly string[] }>;

export type RedisUser = keyof typeof REDIS_USERS;

/** Creates or resets a user, and returns its URL. @param more further ACL rules */
export async function addRedisUser(server: TestServer, user: RedisUser, more: readonly string[] = []): Promise<string> {
  const version = /redis_version:(\S+)/.exec(await server.client.info("server"))?.[1] ?? "";
  const { role, changes } = REDIS_USERS[user];
  const [, ...rules] = userOnPage(role, { name: "Redis", version });
  const name = user.replace(" ", "-");
  await server.client.call("ACL", "SETUSER", name, ...rules, ...changes, ...more);
  return `redis://${name}:PASSWORD@127.0.0.1:${server.port}`;
}
