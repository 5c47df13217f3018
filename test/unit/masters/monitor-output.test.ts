import { expect, test } from "vitest";
import { findBufferRisk } from "@/lib/masters/trace/monitor-buffer";
import { CallReader } from "@/lib/trace/parse/calls";
import { toMonitorLine } from "../../support/locks/monitor-line";

test.for([
  ['+1700000000.5 [__namespace 10.0.0.1:5000] "SET" "lock:a" "1" "NX"', ["10.0.0.1:5000"], false],
  ['+1700000000.5 [3 10.0.0.1:5000] "SET" "lock:a" "1" "NX"', [], false],
  ["+10.0.0.1:5000 ran SET lock:a 1 NX", [], true],
] as const)("the line %s is read, skipped or called unreadable", ([line, addresses, isUnreadable]) => {
  const read: string[] = [];
  const reader = new CallReader(0, ({ address }) => read.push(address));
  for (const each of ["*3", "$9", "subscribe", ":1", line]) reader.add(toMonitorLine(each), 0);
  expect([read, reader.isUnreadable]).toEqual([addresses, isUnreadable]);
});

test.for([
  [0, 900, "noeviction", true],
  [100, 30, "noeviction", true],
  [100, 72, "allkeys-lru", false],
  [1000, 1000, "allkeys-lru", true],
  [1000, 1000, "volatile-lru", false],
] as const)("with %i MB, of which %i are used, and %s, the default buffer fits: %s", ([max, used, policy, fits]) => {
  const info = `used_memory:${used * 2 ** 20}\r\nmaxmemory:${max * 2 ** 20}\r\nmaxmemory_policy:${policy}\r\n`;
  expect(findBufferRisk(info, "") === null).toBe(fits);
});

test.for([
  [1000, "volatile-lru", ["keys=100,expires=90"], true],
  [1000, "volatile-lfu", ["keys=100,expires=100"], true],
  [1000, "volatile-lru", ["keys=100,expires=89"], false],
  [1000, "volatile-lru", ["keys=100,expires=100", "keys=50,expires=0"], false],
  [640, "volatile-lru", ["keys=100,expires=100"], true],
  [640, "volatile-lru", ["keys=100,expires=95"], false],
  [1000, "volatile-ttl", ["keys=100,expires=100"], false],
  [1000, "noeviction", ["keys=100,expires=100"], false],
] as const)("in a full cache of %i MB under %s with %j, the default buffer fits: %s", ([max, policy, counts, fits]) => {
  const memory = [`used_memory:${max * 2 ** 20}`, `maxmemory:${max * 2 ** 20}`, `maxmemory_policy:${policy}`];
  const keyspace = counts.map((count, index) => `db${index}:${count},avg_ttl=0`);
  expect(findBufferRisk([...memory, ...keyspace].join("\r\n"), "") === null).toBe(fits);
});
