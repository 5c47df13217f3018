import { test } from "vitest";
import { doMainJob, farConsole } from "../../support/console/far-console";

const { cluster } = farConsole([
  { ms: 40, jitterMs: 20 },
  { ms: 60, jitterMs: 30 },
  { ms: 60, jitterMs: 30 },
]);

test("far masters whose answers take now 60, now 180 ms can be seen, locked and freed", () => doMainJob(cluster));
