// `npm run simulate -- --schedules 10000 --seed 1 [--long] [--fair] [--guard]`: random schedules of faults on virtual time.

import { parseArgs } from "node:util";
import { runBundled } from "../../support/run-bundled.mjs";

await runBundled({ run: "test/tools/simulation/run.ts" }, ({ simulate }) => {
  const { values } = parseArgs({
    options: {
      schedules: { type: "string", default: "10000" },
      seed: { type: "string", default: String(Date.now()) },
      long: { type: "boolean", default: false },
      guard: { type: "boolean", default: false },
      fair: { type: "boolean", default: false },
    },
  });
  return simulate({
    schedules: Number(values.schedules),
    seed: Number(values.seed),
    areLong: values.long,
    isGuard: values.guard,
    areFair: values.fair,
  });
});
