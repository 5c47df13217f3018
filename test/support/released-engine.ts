import { createRequire } from "node:module";
import { compileFunction } from "node:vm";
import type * as entry from "@/lib/engine/package";
import { LAST_RELEASE, readRecording } from "./released";

const modules = new Map<string, object>();

/** What `import … from "redlock-console"` gave in the last release, from its recorded bundle. The types are today's. */
export function loadReleasedEngine(): typeof entry {
  const sources = readRecording<Record<string, string>>(LAST_RELEASE, "engine");
  function load(name: string): unknown {
    const source = sources[name];
    if (!source) return createRequire(import.meta.url)(name);
    if (!modules.has(name)) {
      modules.set(name, {});
      compileFunction(source, ["exports", "require"])(modules.get(name), load);
    }
    return modules.get(name);
  }
  return load("./index.cjs") as typeof entry;
}
