import { afterEach, expect, test, vi } from "vitest";
import { AccessLog } from "@/lib/server/telemetry/access-log";
import { log } from "@/lib/server/telemetry/log";

vi.mock("@/lib/server/telemetry/log", () => ({ log: vi.fn() }));
afterEach(() => vi.useRealTimers());

test("failures are limited per event, address and minute, and the suppressed lines are counted", () => {
  vi.useFakeTimers();
  const accessLog = new AccessLog();
  const client = { name: "ann", address: "192.0.2.1" };
  for (let count = 0; count < 203; count += 1) accessLog.log("forbidden", client);
  expect(log).toHaveBeenCalledTimes(200);

  accessLog.log("login_failed", client);
  accessLog.log("forbidden", { ...client, address: "192.0.2.2" });
  expect(log).toHaveBeenCalledTimes(202);

  vi.advanceTimersByTime(60_000);
  expect(log).toHaveBeenLastCalledWith("warn", "Access log lines were suppressed.", {
    source: "forbidden from 192.0.2.1",
    count: 3,
  });
  accessLog.log("forbidden", client);
  expect(log).toHaveBeenCalledTimes(204);

  for (let count = 0; count < 200; count += 1) accessLog.log("forbidden", client);
  vi.mocked(log).mockClear();
  new AccessLog().log("forbidden", client);
  expect(log, "another console has its own limit").toHaveBeenCalledOnce();
});
