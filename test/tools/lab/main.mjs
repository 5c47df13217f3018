// `npm run lab -- --times 20`: every scenario of the Quorum Lab, without a console.

import { runBundled } from "../../support/run-bundled.mjs";

// A client of its own, so that a run that takes long is not told by what is bundled meanwhile. The keeper knows it by this name.
const programs = { run: "test/tools/lab/run.ts", "lab-client": "lib/lab/client-main.ts" };

await runBundled(programs, ({ runLab }, pathOf) =>
  runLab(process.argv.slice(2), { clientProgram: pathOf("lab-client") }),
);
