import { parseEnv } from "node:util";
import { expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { readSnippet } from "../../support/manual-snippet";

test("the settings of docs/one-redis.md are one node behind Sentinel, and a webhook for stuck locks", () => {
  const { config, errors } = readEnvironment(parseEnv(readSnippet("one-redis", "REDLOCK_NODES")));
  expect(errors).toEqual([]);
  expect(config.nodes).toEqual([expect.stringMatching(/^sentinel:/)]);
  expect(config.alerts).toMatchObject([{ form: "slack", afterMs: 30_000, causes: expect.arrayContaining(["stuck"]) }]);
});
