import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe } from "vitest";
import type { AuditEntry, IssuePeriod } from "@/lib/contract";
import type { StorePlace } from "@/lib/database";
import type { Measurement } from "@/lib/history";
import { runsPostgresTests, skipWithoutPostgres, startPostgres, type TestPostgres } from "./postgres";

// For tests of the store on a file of SQLite and on a PostgreSQL server.

export const OWNER = { cluster: "main", console: "test:1" };
export const DAY_MS = 24 * 60 * 60 * 1000;
export const NOW = 1_800_000_000_000;
const folder = mkdtempSync(join(tmpdir(), "redlock-store-"));
let postgres: TestPostgres;
let files = 0;

process.once("exit", () => rmSync(folder, { recursive: true, force: true }));

/** That of `describeStores`. */
export const testPostgres = (): TestPostgres => postgres;

export const filePlace = (): Extract<StorePlace, { kind: "file" }> => {
  files += 1;
  return { kind: "file", path: join(folder, `${files}.db`) };
};

const NO_LOCKS = { held: 0, at_risk: 0, possibly_held: 0, split: 0, leftover: 0, free: 0 };

export function measurement(at: number, more: Partial<Measurement> = {}): Measurement {
  const nodes = ["a", "b", "c"].map((node) => ({ node, state: "admitted" }));
  return {
    at,
    nodes,
    voting: 3,
    n: 3,
    counts: { ...NO_LOCKS, held: 5 },
    problems: 0,
    periods: [],
    doubleHolders: [],
    ...more,
  };
}

export const stuck: IssuePeriod = {
  ...{ resource: "job", fingerprint: "0a1b2c3d", client: null, from: NOW, until: null },
  ...{ verdict: "held", status: "no_expiry", severity: "critical", evidence: ["no_expiry"] },
};

export const entry = (id: string): AuditEntry => ({
  ...{ id, correlationId: "c", at: NOW, phase: "outcome", actor: "ann", action: "lock.acquired", target: "a" },
  ...{ reason: null, outcome: "acquired", details: { resources: ["a", "b"], long: "x".repeat(2000) } },
});

/** Runs the tests for each kind of store. To be called once in a file: several files share this module. */
export function describeStores(title: string, tests: (newPlace: () => Promise<StorePlace>) => void): void {
  beforeAll(async () => {
    if (runsPostgresTests()) postgres = await startPostgres();
  });
  afterAll(() => postgres?.stop());
  describe(`${title} in a file`, () => tests(async () => filePlace()));
  describe(`${title} in PostgreSQL`, () => {
    beforeEach(skipWithoutPostgres);
    tests(async () => ({ kind: "postgres", url: await postgres.newDatabase() }));
  });
}
