// What the console advises when it runs with the variables of its container image.

import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { afterEach, describe, expect, test, vi } from "vitest";
import type { ConsoleServices } from "@/lib/api/actions";
import { offerEmergencyCommand } from "@/lib/api/actions/removal/emergency";
import { isInImage } from "@/lib/config";
import { AppError } from "@/lib/contract";
import type { MasterStatus } from "@/lib/engine/redis";
import { clusterOf } from "@/lib/server/cluster-view";
import { environmentIn, instructionsIn } from "../../support/console/containerfile";
import { FakeMaster, fakeMasters } from "../../support/fakes/fake-master";
import { scanOf } from "../../support/fakes/view-fixtures";
import { contextOver } from "../api/actions/context-over";

const image = environmentIn(instructionsIn(readFileSync("lib/server/deploy/Containerfile", "utf8")));

function enterImage(): void {
  for (const [name, value] of Object.entries(image)) vi.stubEnv(name, value);
}

afterEach(() => void vi.unstubAllEnvs());

test("without nodes, the image asks for REDLOCK_NODES instead of a cache folder", () => {
  const script = `import("./lib/setup/programs/ensure.mjs")
    .then((module) => module.ensureEmbeddedServer({ nodes: null, clusters: null }, "redlock-console"))
    .catch((error) => console.log(error.message))`;
  // As in the image, there is no Redis, and the cache folder cannot be created.
  const env = { ...image, NODE_ENV: "test" as const, PATH: "", HOME: "/dev/null" };
  const { stdout } = spawnSync(process.execPath, ["-e", script], { env, encoding: "utf8", timeout: 20_000 });
  expect(stdout).toMatch(/^Set REDLOCK_NODES /);
  expect(stdout).not.toContain("XDG_CACHE_HOME");
});

describe("a node that is down", () => {
  const REFUSED = "Connection refused.";

  /** The node's first fault, and the message about its unread keys. */
  function describeNode(address: string, status: Partial<MasterStatus> = {}): (string | undefined)[] {
    type Parts = Parameters<typeof clusterOf>[0];
    const master = Object.assign(new FakeMaster("a"), { address });
    master.say({ state: "down", isVoting: false, lastAnswerMsAgo: null, faults: [REFUSED], ...status });
    const scan = scanOf(1);
    const unread = scan.nodes.map((node) => ({ ...node, problem: "unreachable" as const, reason: REFUSED }));
    const config = { readOnly: false, environment: null } as Parts["config"];
    const guard = { mode: "off", quarantineMs: 0 } as Parts["guard"];
    const parts = { config, guard, masters: [master], embedded: null, demonstration: null };
    const { nodes, reading } = clusterOf({ ...parts, scan: { ...scan, nodes: unread } }, 0);
    return [nodes[0]?.faults[0], reading.problems[0]?.message];
  }

  test.for(["localhost", "127.0.0.1", "[::1]"])("says what %s means in a container", (host) => {
    enterImage();
    for (const text of describeNode(`${host}:6379`)) {
      expect(text).toContain(`where ${host} means the container itself`);
      expect(text).toContain(REFUSED);
    }
  });

  test("has no such note outside the image, at another address, or once it has answered", () => {
    expect(describeNode("localhost:6379")).toEqual([REFUSED, REFUSED]);
    enterImage();
    expect(describeNode("redis:6379")).toEqual([REFUSED, REFUSED]);
    expect(describeNode("localhost:6379", { lastAnswerMsAgo: 5000 })).toEqual([REFUSED, REFUSED]);
  });
});

describe("the steps of an emergency force-expire", () => {
  function listSteps(variables: readonly string[], login: Partial<ConsoleServices["config"]> = {}): string {
    const context = contextOver(fakeMasters(1));
    const config = { ...context.console.config, ...login };
    const console = { ...context.console, config, isInImage: isInImage(), invocation: { flags: [], variables } };
    const refusal = new AppError("record_unavailable", "The database is down.");
    const request = { resource: "orders:42", fingerprint: "8f3a91c2", reason: "holder crashed" };
    return offerEmergencyCommand(refusal, { ...context, console }, request).message;
  }

  test("lead into the container, which already has the variables", () => {
    enterImage();
    const steps = listSteps(["REDLOCK_NODES"]);
    expect(steps).toContain("docker exec -it CONTAINER sh");
    expect(steps).not.toMatch(/host|REDLOCK_NODES/);
  });

  test("unset the container's file of tokens only if a temporary token replaces it", () => {
    enterImage();
    const withToken = (role: string) => listSteps(["REDLOCK_TOKENS_FILE"], { hasLogin: true, tokens: [{ role }] });
    expect(withToken("viewer")).toContain("Unset REDLOCK_CONSOLE_URL and REDLOCK_TOKENS_FILE");
    expect(withToken("operator")).not.toContain("REDLOCK_TOKENS_FILE");
  });

  test("name the variables to export outside the image", () => {
    expect(listSteps(["REDLOCK_NODES"])).toMatch(/console's host.* 2\) Export the console's REDLOCK_NODES\./);
  });
});
