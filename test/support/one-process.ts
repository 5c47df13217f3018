// Before each integration test file. Files share a process, since loading the modules anew takes longer than most tests do; so the
// console of one file and what it set in the environment end with it.

import { afterAll } from "vitest";
import { restoreEnvironment } from "./environment.mjs";

const environment = { ...process.env };

afterAll(() => {
  restoreEnvironment(environment);
  for (const name of ["__redlockInstance", "__redlockConsole"]) Reflect.deleteProperty(globalThis, name);
});
