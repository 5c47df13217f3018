import { hash } from "node:crypto";
import { describe, expect, test } from "vitest";
import {
  type AgeLimits,
  createHold,
  type HoldRecord,
  learnedSchema,
  maskIds,
  PURPOSES,
  suggestPattern,
} from "@/lib/contract";
import { Expectations } from "@/lib/locks/holds/baselines/expectations";
import { Families } from "@/lib/locks/recognize/families";

const word = (index: number) => [...String(index)].map((digit) => "ghijklmnop"[Number(digit)]).join("");
const names = (template: string, count: number) =>
  Array.from({ length: count }, (_, index) => template.replace("%", word(index)));

test.each([
  ["order:42:lock", "order:*:lock"],
  ["job:0b1f7c52-9a3e-4d6b-8c1d-aaaaaaaaaaaa:run", "job:*:run"],
  ["report:2030-01-31", "report:*"],
  ["{tenant-7}:sync/v2", "{tenant-*}:sync/v2"],
  ["sess:Xk_aQ-rTzLm_WvB-pYhN", "sess:*"],
  ["job:SendDailyReportEmails", "job:SendDailyReportEmails"],
  ["lock:settle", "lock:settle"],
  ["laravel-queue-overlap:9e107d9d372bb6826bd81d3542a419d6", "laravel-queue-overlap:*"],
  ["signup:ann@example.com", "signup:*"],
  ["user:o'neil+news%40example.co.uk:lock", "user:*:lock"],
  ["fetch:https://user:secret@example.com/feed", "fetch:*"],
  ["fetch:http://example.com:8080/a?b=c:lock", "fetch:*:lock"],
  [`a${"🔒".repeat(120)}`, `a${"🔒".repeat(99)}*`],
])("%s is one of %s, and so is that", (name, family) => {
  expect([maskIds(name), maskIds(family)]).toEqual([family, family]);
});

test.each([
  ["lock:article:on-%-things:edit", "lock:article:*:edit"],
  ["%:invoice:7:lock", "*:invoice:*:lock"],
  ["lock:file:/srv/%/a.txt", "lock:file:*"],
  ["sync_%_lock", "sync_*_lock"],
  ["SHOP_SESSION:%_LOCK", "SHOP_SESSION:*_LOCK"],
])("%s becomes %s with its 21st value, also for the names before", (template, family) => {
  const families = new Families();
  const all = names(template, 21);
  expect(new Set(all.map((name) => families.note(name))).size).toBe(21);
  expect(new Set(all.map((name) => families.find(name)))).toEqual(new Set([family]));
});

test("a family of data does not take in the lock beside it, and unrelated names have none", () => {
  const families = new Families();
  for (const name of [...names("app:%", 30), ...names("%", 30), ...names("lock:%:1", 50)]) families.note(name);
  expect(["app:x", "app:lock", "x", "lock:g:2"].map((name) => families.find(name))).toEqual([
    "app:*",
    "app:lock",
    "x",
    "lock:g:*",
  ]);
  expect(suggestPattern("1234")).toBe("1234");
});

function learn(all: readonly string[]): string[] {
  const [families, restarted] = [new Families(), new Families()];
  const earlier = all.map((name) => families.assign(name, 0) && families.find(name));
  const found = all.map((name) => families.find(name));
  // Alerts and statistics follow a merge by the earlier family.
  expect(earlier.map((family) => families.find(family))).toEqual(found);
  for (const name of all) families.assign(name, 2 * 3_600_000);
  restarted.add(families.listConfirmed());
  expect(all.map((name) => restarted.find(name))).toEqual(found);
  return [...new Set(found)].sort();
}

test.each([
  ["lock:repo:OWNER:%", 3000, "lock:repo:*"],
  ["lock:repo:OWNER:%", 300, "lock:repo:*"],
  ["lock:repo:OWNER:%", 50, "lock:repo:*"],
  ["lock:OWNER:%", 3000, "lock:*"],
  ["org:OWNER:repo:%:lock", 3000, "org:*:repo:*:lock"],
  ["lock:branch:OWNER:%:xOWNER", 3000, "lock:branch:*"],
])("%s with %i owners becomes %s, and other kinds stay apart", (template, owners, family) => {
  const all = names(template, 3000).map((name, index) => name.replaceAll("OWNER", word(index % owners)));
  expect(learn(["lock:order:1", ...all, "lock:user:2"])).toEqual([family, "lock:order:*", "lock:user:*"].sort());
});

test("dozens of named jobs of different kinds stay apart", () => {
  const jobs = names("%", 60).flatMap((name) => [`lock:${name}:run${name}`, `cron:job:${name}:run${name}`]);
  expect(learn(jobs)).toHaveLength(120);
});

test.each([
  ["laravel_unique_job", "", (index: number) => String(index ** 3)],
  ["laravel_unique_job", "", (index: number) => `${(200 + index).toString(16)}1f7c52-9a3e-4d6b-8c1d-aaaaaaaaaaaa`],
  ["laravel_unique_job", "", word],
  ["laravel-queue-overlap", ":", String],
  ["laravel-queue-overlap", ":", word],
])("%s locks are grouped by job class (%#)", (kind, separator, createId) => {
  const classes = ["Foo", "SyncOrder", "SyncOrderLines", "V2\\CopyS3BucketToColdStorage", ...names("Send%Mail", 30)];
  const stems = classes.map((name) => `laravel_database_laravel_cache:${kind}:App\\Jobs\\${name}${separator}`);
  const all = Array.from({ length: 30 }, (_, index) => stems.map((stem) => stem + createId(index))).flat();
  expect(learn(all)).toEqual(stems.map((stem) => `${stem}*`).sort());
});

test.each([
  ["laravel_unique_job", String, "*"],
  ["laravel_unique_job", word, "*"],
  ["laravel_unique_job", () => "", ""],
  ["laravel-queue-overlap", (index: number) => hash("md5", `id ${index}`), "*"],
])("%s locks are grouped by the hash of their job's name (%#)", (kind, createId, mask) => {
  const stems = names("Job%", 40).map((job) => `laravel_database_laravel_cache:${kind}:${hash("md5", job)}:`);
  const all = Array.from({ length: 30 }, (_, index) => stems.map((stem) => stem + createId(index))).flat();
  expect(learn(all)).toEqual(stems.map((stem) => stem + mask).sort());
});

test("slugs and single names leave room in the statistics for a later family", () => {
  const families = new Families();
  for (const name of [...names("lock:article:%:edit", 400), ...names("%", 400)]) families.assign(name, 0);
  expect(["lock:payments:7", "later"].map((name) => families.assign(name, 0))).toEqual(["lock:payments:*", "*"]);
  expect(families.assign("later", 2 * 3_600_000)).toBe("later");
});

describe("the longest normal hold", () => {
  const AGE = PURPOSES.mutex.age as AgeLimits;

  function start() {
    const families = new Families();
    const expectations = new Expectations(families);
    const clock = { now: 0 };
    const hold = (resource: string, seconds: number, more: Partial<HoldRecord> = {}) => {
      families.assign(resource, clock.now);
      const record = createHold(resource, "t", clock.now);
      clock.now += 1000 * seconds;
      expectations.learn({ ...record, end: "released", seenAt: clock.now, ...more }, true);
    };
    const repeat = (count: number, resource: string, seconds: number) => {
      for (let index = 0; index < count; index += 1) hold(resource, seconds);
    };
    return {
      families,
      expectations,
      clock,
      hold,
      repeat,
      longest: (name = "job:9") => expectations.find(name, AGE).normal?.longestMs,
    };
  }

  test("needs five holds, and ignores inferred and exempt ones", () => {
    const { repeat, hold, longest, expectations } = start();
    repeat(4, "job:1", 2);
    hold("job:1", 20, { isExempt: true });
    expect(longest()).toBeUndefined();
    expectations.count("job:2", 9000, AGE);
    expect(longest()).toBe(2000);
  });

  test("takes the shortest of three unusual holds that did not overlap, for the family if they had three names", () => {
    const { repeat, hold, longest, clock } = start();
    repeat(20, "job:1", 1);
    for (let index = 0; index < 10; index += 1) {
      if (index > 0) clock.now -= 89_000;
      hold(`job:${index}`, 90);
    }
    hold("job:1", 60);
    expect(longest()).toBe(1000);
    hold("job:2", 70);
    expect(longest()).toBe(60_000);
  });

  test("is that of the last week, or of the last 20 holds", () => {
    const { repeat, hold, longest, clock } = start();
    hold("job:1", 25);
    clock.now += 8 * 86_400_000;
    repeat(19, "job:1", 1);
    expect(longest()).toBe(25_000);
    hold("job:1", 1);
    expect(longest()).toBe(1000);
  });

  test("of a recurring name is its own, and a learned family's is tentative until several names exceed it", () => {
    const { repeat, hold, longest, expectations } = start();
    repeat(5, "job:report", 45);
    for (const name of names("job:%", 30)) hold(name, 1);
    repeat(5, "job:poll", 2);
    expect([longest("job:report"), longest("job:poll")]).toEqual([45_000, 2000]);
    expect(expectations.find("job:new", AGE)).toMatchObject({ normal: { holds: 40 }, isTentative: true });
    for (const name of names("job:%", 3)) expectations.noteOverdue(name, true);
    expect(expectations.find("job:new", AGE).isTentative).toBe(false);
  });

  test("survives a restart with its family, without the names of possible locks", () => {
    const [before, after] = [start(), start()];
    for (const name of names("edit:%", 25)) before.hold(name, 20);
    before.repeat(400, "edit:g", 1);
    for (const name of names("secret:%", 25)) before.families.note(name);
    before.expectations.learn({ ...createHold("secret:g", "t", 0), end: "released" }, false);
    const text = JSON.stringify({
      at: 0,
      expectations: before.expectations.take(5),
      families: before.families.listConfirmed(),
    });
    const learned = learnedSchema.parse(JSON.parse(text));
    after.families.add(learned.families);
    after.expectations.restore(learned.expectations, 9);
    expect(after.expectations.find("edit:new", AGE).normal).toMatchObject({
      name: "edit:*",
      holds: 425,
      longestMs: 20_000,
    });
    expect(text).not.toContain("secret");
  });
});
