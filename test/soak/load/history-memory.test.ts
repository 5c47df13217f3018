import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getHeapStatistics } from "node:v8";
import { afterAll, expect, test } from "vitest";
import type { AuditEntry, IssuePeriod } from "@/lib/contract";
import { Store } from "@/lib/database";
import { DatabaseAuditLog, MeasurementRecorder, readHistory } from "@/lib/history";
import { writeMeasurement } from "../../support/fakes/made-history";
import { paced } from "../../support/paced";
import { heapBytes } from "../../tools/bench/support/bench";

/** Set it to 60 for an hour. */
const MINUTES = Number(process.env.HISTORY_SOAK_MINUTES ?? 3);
const MINUTE_MS = 60_000;
const WRITES_PER_SECOND = 200;
const MB = 2 ** 20;
/** What the two figures below may differ by when nothing piles up. */
const HEAP_MB_MAX = 8;
const NATIVE_MB_MAX = 40;

/** Resident memory without V8's heap, whose young generation grows and shrinks by over 100 MB while the live data stays the same. */
const nativeBytes = (): number => process.memoryUsage.rss() - getHeapStatistics().total_physical_size;

const folder = mkdtempSync(join(tmpdir(), "redlock-history-soak-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const counts = { held: 500, at_risk: 0, possibly_held: 0, split: 0, leftover: 0, free: 0 };
const lock = (index: number): IssuePeriod => ({
  ...{ resource: `orders:${index}`, fingerprint: null, client: null, from: Date.now(), until: null },
  ...{ verdict: "held", status: "no_expiry", severity: "critical", evidence: ["no_expiry"] },
});

test(
  `the store of a console needs no more memory after ${MINUTES} minutes of 200 writes a second`,
  async () => {
    const store = await Store.open(
      { kind: "file", path: join(folder, "console.db") },
      { cluster: "main", console: "a" },
    );
    const record = await DatabaseAuditLog.open(store, null);
    const measurements = new MeasurementRecorder(store);
    const entry = (index: number): AuditEntry => ({
      ...{ id: String(index), correlationId: String(index), at: Date.now(), phase: "outcome", actor: "ann" },
      ...{ action: "lock.acquired", target: `orders:${index}`, reason: null, outcome: "acquired", details: {} },
    });
    let written = 0;
    const write = async (forMs: number) => {
      const before = written;
      written += await paced({ perSecond: WRITES_PER_SECOND, forMs }, async (index) => {
        await record.append(entry(before + index));
        if (index % (10 * WRITES_PER_SECOND) !== 0) return;
        const nodes = [{ node: "a", state: index % 3 === 0 ? "unreachable" : "admitted" }];
        const periods = Array.from({ length: 100 }, (_, each) => lock(written + each));
        await writeMeasurement(measurements, {
          at: Date.now(),
          nodes,
          voting: 1,
          n: 1,
          counts,
          problems: 100,
          periods,
          doubleHolders: [],
        });
        await readHistory(store, { from: Date.now() - 60 * MINUTE_MS, to: Date.now(), tz: "UTC" }, Date.now());
      });
      return { heap: heapBytes() / MB, native: nativeBytes() / MB };
    };
    // The compiler and the caches of the database get what they need first.
    const before = await write((MINUTES * MINUTE_MS) / 3);
    const after = await write((2 * MINUTES * MINUTE_MS) / 3);
    expect(await record.list({ limit: 1 })).toMatchObject([{ outcome: "acquired" }]);
    await record.close();
    expect(written).toBeGreaterThan(0.9 * MINUTES * 60 * WRITES_PER_SECOND);
    expect(after.heap - before.heap).toBeLessThan(HEAP_MB_MAX);
    expect(after.native - before.native).toBeLessThan(NATIVE_MB_MAX);
  },
  (MINUTES + 5) * MINUTE_MS,
);
