import { type AddressInfo, connect, createServer } from "node:net";
import { DRY_RUN } from "@/lib/engine/redis/lua/scripts.generated";
import { RELEASE_BY_RECIPE } from "@/lib/masters/lua/scripts.generated";
import type { TestServer } from "./redis-server";

const PRELUDE = `local server, isDeclared = redis, {}
for _, key in ipairs(KEYS) do isDeclared[key] = true end
local redis = {}
function redis.pcall(name, key, ...)
  if key == nil then return server.pcall(name) end
  if isDeclared[key] or name:upper() == 'PUBLISH' then return server.pcall(name, key, ...) end
  return { err = 'ERR script tried accessing undeclared key, key: ' .. key }
end
function redis.call(...)
  local reply = redis.pcall(...)
  if type(reply) == 'table' and reply.err then error(reply.err) end
  return reply
end
`;

/** A proxy behind which the two scripts that use undeclared keys are refused these, as by Dragonfly. */
export async function requireDeclaredKeys(server: TestServer): Promise<{ readonly url: string; close(): void }> {
  const hashes = new Map<string, string>();
  for (const { sha, source } of [DRY_RUN, RELEASE_BY_RECIPE])
    hashes.set(sha, String(await server.client.script("LOAD", PRELUDE + source)));
  const proxy = createServer((client) => {
    const upstream = connect(server.port, "127.0.0.1");
    client.on("data", (bytes) => {
      const text = bytes.toString("latin1").replace(/[0-9a-f]{40}/g, (sha) => hashes.get(sha) ?? sha);
      upstream.write(text, "latin1");
    });
    upstream.pipe(client);
    client.on("close", () => upstream.destroy()).on("error", () => {});
    upstream.on("error", () => client.destroy());
  });
  await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
  return { url: `redis://127.0.0.1:${(proxy.address() as AddressInfo).port}`, close: () => void proxy.close() };
}
