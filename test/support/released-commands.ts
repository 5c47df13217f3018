import { expect } from "vitest";
import { makeRoutedCommandLine, type Route } from "./console/command-routes";
import { listFields } from "./released";
import { listExpected } from "./released-changes";

/** These run directly on every route, as do the calls with settings of their own. */
const ONLY_DIRECT = /^(run|backup|restore|nodes-moved)\b|--emergency|--nodes/;
/** These fields say that nobody watched the lock or read the keys, which a running console did. */
const UNOBSERVED = /\/(isAgeLowerBound|watchedSince|isRisingPending)$|\/warnings\/\*|^nodes .* \/gaps\/\*$/;

/** Replays the recorded calls in order. `$TOKEN` is the last lock token printed, `$HOLDER` the last holder. */
export async function replayCommands(route: Route): Promise<void> {
  const commands = await makeRoutedCommandLine(route);
  const direct = {
    REDLOCK_CONSOLE_URL: undefined,
    REDLOCK_TOKEN: undefined,
    REDLOCK_NODES: commands.nodes.join(),
    REDLOCK_DATA_DIR: commands.dataDir,
  };
  let token = "";
  let holder = "";
  const fill = (text: string) =>
    text.replace("$TOKEN", token).replace("$HOLDER", holder).replace("$NODES", commands.nodes.join(","));
  try {
    for (const { line, env: recorded, code, input, fields, flags = [] } of listExpected("commands")) {
      const isDirect = route === "directly" || ONLY_DIRECT.test(line) || Object.keys(recorded).length > 0;
      // The recorded exit code says that no console was observing.
      if (route !== "directly" && line.startsWith("stats ")) continue;
      const env = isDirect ? { ...direct, ...recorded } : {};
      // The upgrade step for `locks_held`: the recorded calls leave this lock on some nodes only.
      if (line.startsWith("bootstrap ")) await Promise.all(commands.servers.map(({ client }) => client.del("partly")));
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
          fields.filter((field) => !current.includes(field) && (isDirect || !UNOBSERVED.test(`${line} ${field}`))),
          line,
        )
        .toEqual([]);
    }
  } finally {
    await commands.remove();
  }
}
