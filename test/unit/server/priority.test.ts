import { expect, test } from "vitest";
import { classifyRequest } from "@/lib/server/http/priority";

test.for([
  ["POST", "/api/v1/locks/orders%3A1/force-expire?cluster=eu", "urgent"],
  ["POST", "/api/v1/locks/orders%3A1/revoke", "urgent"],
  ["POST", "/api/v1/locks", "urgent"],
  ["GET", "/locks/orders%3A1", "urgent"],
  ["GET", "/api/v1/locks?q=is:problem", "background"],
  ["GET", "/api/v1/locks/orders%3A1/holds", "background"],
  ["GET", "/api/v1/events", "background"],
  ["GET", "/healthz", "ordinary"],
  ["GET", "/metrics", "ordinary"],
  ["GET", "/nodes", "ordinary"],
  ["POST", "/api/v1/locks/bulk/force-expire", "ordinary"],
] as const)("%s %s is %s", ([method, url, kind]) => {
  expect(classifyRequest(method, url, 0)).toBe(kind);
});

test("a lock that is opened holds other work back, and one that is polled waits like a list", () => {
  const kinds = [0, 5000, 10_000, 60_000].map((now) => classifyRequest("GET", "/api/v1/locks/polled", now));
  expect(kinds).toEqual(["urgent", "background", "background", "urgent"]);
});
