import { rmSync } from "node:fs";
import { expect, test } from "vitest";
import { runFault } from "../../support/engine/run-fault";

const SECONDS = 60;

/** Its clocks go far and hardly, forward and back. Another may be tried by hand; a failing run prints what is needed to repeat it. */
const SEED = 20_263;

test.each(["auto", "full"])(
  `real processes with the guard %s keep its promise under random faults for ${SECONDS} s (seed ${SEED})`,
  async (guard) => {
    const { code, output, lastLine } = await runFault("--guard", guard, "--seconds", `${SECONDS}`, "--seed", `${SEED}`);
    expect(lastLine, output).toMatch(new RegExp(`^violations 0, grants \\d+, faults \\d+, seed ${SEED}$`));
    // Among its faults, or said to be left out on this machine.
    expect(output.includes("clock-step") && output.includes("slow-fsync"), output).toBe(true);
    // Also non-zero when the run saw too little to say anything.
    expect(code, output).toBe(0);
  },
  240_000,
);

test("a client without a guard is seen to break the promise when nodes forget their votes, so the checker sees", async () => {
  const { code, output } = await runFault(
    "--seconds",
    "8",
    "--seed",
    "1",
    "--nemesis",
    "flush",
    "--client",
    "redlock-5",
  );
  const kept = /history is kept in (\S+)/.exec(output)?.[1];
  if (kept !== undefined) rmSync(kept, { recursive: true, force: true });
  // On a machine so busy that nobody holds for long enough to overlap, it hands out locks that have ended.
  expect(output, output).toMatch(/overlap of [\d.]+ ms on fault:|was handed out with -/);
  expect(code, output).toBe(1);
}, 240_000);
