import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { freePort } from "../../support/servers/redis-server";

test.each([
  ["next dev", ["node_modules/next/dist/bin/next", "dev"]],
  ["next start", ["node_modules/next/dist/bin/next", "start"]],
  ["the standalone server", [".next/standalone/server.js"]],
])("%s refuses to serve the console and names the right command", async (_, args) => {
  const env = { ...process.env, NODE_ENV: undefined, HOSTNAME: "127.0.0.1", PORT: String(await freePort()) };
  const { stderr, error } = spawnSync(process.execPath, args, {
    env: env as never,
    encoding: "utf8",
    timeout: 240_000,
  });
  expect(error).toBeUndefined();
  expect(stderr).toContain("Run `npm run dev` or `npm start`");
});
