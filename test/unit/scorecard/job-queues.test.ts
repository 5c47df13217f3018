import { hash } from "node:crypto";
import { expect, test } from "vitest";
import type { Write } from "@/test/support/frameworks/recording";
import { replay } from "@/test/support/frameworks/replay";

const nameJob = (number: number): string => `arq:in-progress:${String(number).padStart(32, "a")}`;

test("keys that outlast their jobs on purpose raise no issue, while a job that hangs does", async () => {
  const writes: Write[] = [];
  for (let at = 1000; at < 600_000; at += 5000) {
    writes.push([at, "setex", nameJob(at), "310", "1"], [at + 2000, "del", nameJob(at)]);
    writes.push([at, "set", `bull:mail:de:${at}`, "7"], [at + 2000, "del", `bull:mail:de:${at}`]);
    writes.push([at, "set", "bull:mail:de:1", String(at), "PX", "44000", "NX"]);
    if (at % 100_000 < 60_000) writes.push([at, "set", "bull:mail:de:2", String(at), "PX", "8000"]);
  }
  for (let at = 60_500; at < 600_000; at += 70_000)
    for (const key of [nameJob(at), "arq:in-progress:tick", `arq:in-progress:cron:tick:${1_764_550_000_000 + at}`])
      writes.push([at, "setex", key, "310", "1"], [at + (at > 400_000 ? 2000 : 1), "pexpire", key, "60000"]);
  writes.push([600_000, "setex", nameJob(600_000), "310", "1"]);

  const { samples } = await replay([{ startedAt: 0, faultAtMs: 600_000, writes }], 300);
  const named = samples.flatMap(({ issues }) => issues.map(({ names, severity }) => `${severity} ${names}`));
  expect(new Set(named)).toEqual(new Set([`warning ${nameJob(600_000)}`]));
});

test.for(["deadline", "token"])(
  "many holds confirm neither a node-resque job lock with a %s, nor the string beside a Sidekiq lock with its own prefix",
  async (kind) => {
    const [digest, jobLock] = [`shop:${"8f3a".repeat(8)}`, 'resque:workerslock:invoice:mail:["ann"]'];
    const locked = `${digest}:LOCKED`;
    const writes: Write[] = [];
    for (let at = 1000; at <= 201_000; at += 5000) {
      const job = hash("md5", String(at)).slice(0, 24);
      writes.push([at, "set", digest, job], [at, "hset", locked, job, "1"]);
      const value = kind === "token" ? `web-01:7:${job.slice(0, 16)}` : String(1_764_550_000 + at);
      writes.push([at, "set", jobLock, value, "EX", "3600", "NX"]);
      if (at < 201_000) for (const key of [digest, locked, jobLock]) writes.push([at + 2000, "del", key]);
    }
    const { samples } = await replay([{ startedAt: 0, faultAtMs: 201_000, writes }], 920);
    expect(new Set(samples.flatMap(({ issues }) => issues.map(({ names }) => names)))).toEqual(new Set([locked]));
  },
);

test("a BullMQ worker whose timer skips a renewal raises no issue", async () => {
  const token = "5689204f-bfd3-4e6f-bba3-6f3d66cd176c:1";
  const writes: Write[] = [];
  for (let tick = 0; tick < 20; tick += 1)
    if (tick !== 12)
      writes.push([1000 + 7500 * tick + (tick > 12 ? 900 : 0), "set", "bull:mail:1:lock", token, "PX", "30000"]);
  const { samples } = await replay([{ startedAt: 0, faultAtMs: 140_000, writes }], 5);
  expect(samples.flatMap(({ issues }) => issues)).toEqual([]);
});
