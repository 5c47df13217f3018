import { expect } from "vitest";
import { makeCommandLine } from "./console/command-line";
import { listFields, type Release, readRecording } from "./released";

interface Call {
  line: string;
  env: Record<string, string>;
  code: number;
  input?: string;
  fields?: string[];
  /** The options that `--help` lists. */
  flags?: string[];
}

/** Replays the recorded calls in order. `$TOKEN` is the last lock token printed, `$HOLDER` the last holder. */
export async function replayCommands(release: Release): Promise<void> {
  const commands = await makeCommandLine();
  let token = "";
  let holder = "";
  const fill = (text: string) =>
    text.replace("$TOKEN", token).replace("$HOLDER", holder).replace("$NODES", commands.nodes.join(","));
  try {
    for (const { line, env, code, input, fields, flags = [] } of readRecording<Call[]>(release, "commands")) {
      const words = line.split(" ").map(fill);
      const started = input === undefined ? undefined : commands.start(words, env);
      started?.child.stdin.end(fill(input ?? ""));
      const result = await (started?.finished ?? commands.run(words, env));
      expect.soft(result.code, `${line}: ${result.err}`).toBe(code);
      token = /"token": ?"(.*?)"/.exec(result.out)?.[1] ?? token;
      holder = /\b[0-9a-f]{8}\b/.exec(result.err)?.[0] ?? holder;
      for (const flag of flags) expect.soft(result.out, line).toContain(`${flag} `);
      if (!fields) continue;
      const current = listFields(JSON.parse(result.out));
      expect
        .soft(
          fields.filter((field) => !current.includes(field)),
          line,
        )
        .toEqual([]);
    }
  } finally {
    await commands.remove();
  }
}
