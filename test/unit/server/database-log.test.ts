import { expect, it, onTestFinished, vi } from "vitest";
import { readEnvironment } from "@/lib/config";
import { AppError } from "@/lib/contract";
import { WriteFailure } from "@/lib/database/write-failure";
import { configureLog, log } from "@/lib/server/telemetry/log";

const failure = WriteFailure.of({ kind: "file", path: "/data/db" }, new Error("disk I/O error"));

it.each([
  ["a database failure", "info", false, failure],
  ["a refused action", "info", false, new AppError("record_unavailable", failure.message, { cause: failure })],
  ["a database failure", "debug", true, failure],
  ["another error", "info", true, new Error("disk I/O error")],
])("logs the cause of %s at level %s; stack trace: %s", (_name, level, hasStack, error) => {
  const write = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => {
    write.mockRestore();
    configureLog(readEnvironment(process.env).config);
  });
  configureLog(readEnvironment({ REDLOCK_LOG_LEVEL: level }).config);
  log("warn", "A request failed.", {}, error);
  const line = String(write.mock.calls[0]?.[0]);
  expect(line).toContain("disk I/O error");
  expect(line.includes("    at ")).toBe(hasStack);
});

it("a permission error names the ID of the user who needs access", () => {
  const denied = Object.assign(new Error("permission denied"), { code: "EACCES" });
  expect(WriteFailure.of({ kind: "file", path: "/data/db" }, denied).message).toContain(`ID ${process.geteuid?.()} `);
});
