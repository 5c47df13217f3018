import { beforeEach, expect, test } from "vitest";
import { lateConsole } from "../../support/console/late-console";
import { skipOnThisMachine } from "../../support/skip";

// A console that reads its answers late finds a second holder all the same, and why. A flush is tried in every run of the tests.

const { ownConsole, server, stepClocks, untilFound } = await lateConsole();
beforeEach(ownConsole);

test("nodes that restarted empty", async () => {
  const restart = async () => {
    for (const name of ["b", "c"]) await server(name).restart();
  };
  expect((await untilFound("restarted", restart)).cause.kind).toBe("restarted");
});

test("clocks that were put forward", async (context) => {
  if (stepClocks === null) skipOnThisMachine(context, "setting a server's clock needs Linux and a C compiler");
  const incident = untilFound("clock", async (attempt) => stepClocks?.(attempt * 2_000_000));
  expect((await incident.finally(() => stepClocks?.(0))).cause.kind).toBe("clock");
});
