// `npm run fault`: the checker, and the programs it starts.

import { ROOT, runBundled } from "../../support/run-bundled.mjs";

const programs = {
  run: "test/tools/fault/run.ts",
  worker: "test/tools/fault/worker.ts",
  holder: "test/tools/fault/holder.ts",
  application: "test/tools/fault/application-main.ts",
};

await runBundled(programs, ({ runFaultChecker }, pathOf) =>
  runFaultChecker(process.argv.slice(2), {
    root: ROOT,
    worker: pathOf("worker"),
    holder: pathOf("holder"),
    application: pathOf("application"),
  }),
);
