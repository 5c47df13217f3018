import { expect, test } from "vitest";
import { jobsUnderLock } from "../../support/console/jobs-under-lock";

const { startJob } = jobsUnderLock();

test("no process outlives the lock of a suspended run", async () => {
  const job = await startJob("1m");
  job.child.kill("SIGSTOP");
  expect(await job.aliveOnceFree()).toEqual([]);
  job.child.kill("SIGCONT");
  expect(await job.exitCode).toBe(76);
});
