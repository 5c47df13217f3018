import { expect, test } from "vitest";
import { lateConsole } from "../support/console/late-console";

// A console that reads its answers late finds a second holder all the same, and why. A flush is tried in every run of the tests.

const { server, stepClocks, untilFound } = await lateConsole();

test("nodes that restarted empty", async () => {
  const restart = async () => {
    for (const name of ["b", "c"]) await server(name).restart();
  };
  expect((await untilFound("restarted", restart)).cause.kind).toBe("restarted");
});

test.skipIf(stepClocks === null)("clocks that were put forward", async () => {
  const incident = untilFound("clock", async (attempt) => stepClocks?.(attempt * 2_000_000));
  expect((await incident.finally(() => stepClocks?.(0))).cause.kind).toBe("clock");
});
