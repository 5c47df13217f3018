// Before each integration test file. Files share a process, since loading the modules anew takes longer than most tests do; so the
// console of one file and what it set in the environment end with it.

import { afterAll } from "vitest";

const environment = { ...process.env };

afterAll(() => {
  for (const name of Object.keys(process.env)) if (!(name in environment)) delete process.env[name];
  Object.assign(process.env, environment);
  for (const name of ["__redlockInstance", "__redlockConsole"]) Reflect.deleteProperty(globalThis, name);
});
