import { readdirSync } from "node:fs";
import { basename } from "node:path";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts";
import { SUBJECTS } from "../../tools/bench/frameworks/subjects";
import { APPLICATION_LOCKS } from "../applications/locks";
import { RUNNING_LOCKS } from "../applications/queues";
import { RECORDINGS, readRecording, type Write } from "../frameworks/recording";
import { openLockLibraries } from "./lock-libraries";

/** The layouts of the benchmark's applications that are recorded only as traces. */
const TRACED_LAYOUTS = [
  "bsm-redislock",
  "celery-once",
  "redisson-lock",
  "redisson-read",
  "redisson-write",
  "redsync",
  "shedlock",
];

/** By the ID of a layout: the libraries that the tests run for it, or else whether the benchmark or only a recording has one. */
export async function listTestedLibraries(url: string): Promise<ReadonlyMap<string, string>> {
  const tested = new Map(TRACED_LAYOUTS.map((layout) => [layout, "benchmark"]));
  for (const file of readdirSync(RECORDINGS)) {
    const isRun = SUBJECTS.some(({ id }) => id === basename(file, ".jsonl"));
    for (const layout of readRecording(`${RECORDINGS}/${file}`).writes.flatMap(recognize))
      tested.set(layout, isRun ? "benchmark" : "recording");
  }
  const { libraries, close } = await openLockLibraries([url]);
  close();
  const run = [
    ...APPLICATION_LOCKS,
    ...Object.entries(RUNNING_LOCKS).map(([layout, { library }]) => ({ layout, library })),
    ...libraries.flatMap(({ name, layout }) => layout.split(" or ").map((id) => ({ layout: id, library: name }))),
  ];
  for (const { layout } of run) {
    const names = new Set(run.flatMap((each) => (each.layout === layout ? each.library : [])));
    tested.set(layout, [...names].join(", "));
  }
  return tested;
}

function recognize([, command, key, first = "", second = ""]: Write): string[] {
  const content = {
    set: { type: "string", value: first, elements: null },
    setnx: { type: "string", value: first, elements: null },
    setex: { type: "string", value: second, elements: null },
    hset: { type: "hash", value: null, elements: { size: 1, words: [first, second] } },
    zadd: { type: "zset", value: null, elements: { size: 1, words: [second, first] } },
  }[command];
  const identity = content && KNOWN_LAYOUTS.identify({ key, hasExpiry: true, ...content });
  return identity ? [identity.recognition.id] : [];
}
