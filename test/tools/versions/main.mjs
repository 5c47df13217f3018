// `npm run versions -- PATH…`: the console's main job on each of these server programs.

import { runBundled } from "../../support/run-bundled.mjs";

await runBundled({ run: "test/tools/versions/run.ts" }, ({ runVersions }) => runVersions(process.argv.slice(2)));
