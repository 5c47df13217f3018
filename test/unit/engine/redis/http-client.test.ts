import { expect, test } from "vitest";
import { Redlock } from "@/lib/engine/redis";

test("Upstash's HTTP client is refused, with the kind of URL to use instead", () => {
  const client = { addTelemetry() {}, use() {}, set() {}, eval() {} };
  expect(() => new Redlock([client as never])).toThrow(/HTTP client is not supported.*rediss:\/\//);
});
