import { expect, test } from "vitest";
import { runFault } from "../../support/engine/run-fault";
import { SCENARIOS } from "../../tools/fault/scenario-run";

test.each(["auto", "full"])(
  "the guard %s keeps its promise in every scripted fault",
  async (guard) => {
    const { code, output, lastLine } = await runFault("--scenario", "all", "--guard", guard, "--seed", "1");
    expect(lastLine, output).toMatch(new RegExp(`^violations 0, grants \\d+, faults ${SCENARIOS.length}, seed \\d+$`));
    expect(code, output).toBe(0);
  },
  240_000,
);

// What is known of the libraries is the proof that each theme sees.
test.each([
  ["redlock-5", "late third vote", "while another holds it"],
  ["redlock-4", "late release of an earlier attempt", "**V** "],
  ["sesamecare", "the holder is partitioned from the nodes", "never told"],
  ["redlock-5", "a node is flushed", "**V** "],
  ["redlock-4", "two clients with different node lists", "**V** "],
  ["sesamecare", "three nodes are dead, the client gives up", "**L** blocked"],
])(
  "%s goes red: %s",
  async (client, scenario, words) => {
    const { code, output, lastLine } = await runFault("--scenario", scenario, "--client", client, "--seed", "1");
    expect(output).toContain(words);
    expect(lastLine).toMatch(/^violations 1, /);
    expect(code).toBe(1);
  },
  60_000,
);
