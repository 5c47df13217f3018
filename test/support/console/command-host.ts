// Runs commands one after another, each with its own environment.

import { runCommandLine } from "./run-command-line";

interface Asked {
  readonly words: readonly string[];
  readonly env: NodeJS.ProcessEnv;
}

// Each command adds its own.
process.setMaxListeners(0);

process.on("message", async ({ words, env }: Asked) => {
  process.env = env;
  const written = { out: "", err: "" };
  const collect = (name: keyof typeof written) => (chunk: string | Uint8Array) => {
    written[name] += chunk;
    return true;
  };
  process.stdout.write = collect("out");
  process.stderr.write = collect("err");
  const code = await runCommandLine(words);
  process.send?.({ code, ...written });
});
