import { expect, test, vi } from "vitest";
import { systemClock } from "@/lib/engine/redis";
import { ProcessClient } from "@/lib/engine/redis/identity/process-client";

// As under Deno without --allow-sys.
vi.mock("node:os", () => {
  const refuse = (): never => {
    throw new Error("Requires sys access");
  };
  return { uptime: refuse, hostname: refuse, homedir: refuse };
});

test("the engine has a clock and an identity where the system refuses uptime and host name", () => {
  const before = systemClock.now();
  expect(systemClock.now()).toBeGreaterThanOrEqual(before);
  expect(ProcessClient.named("restricted").info).toMatchObject({ name: "restricted", host: "unknown" });
});
