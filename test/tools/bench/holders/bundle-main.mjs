// Bundles the measured console into the given folder. In the console's own process, the bundler would add to the heap.

import { bundle } from "../../../../lib/setup/bundle.mjs";
import { ROOT } from "../../../support/run-bundled.mjs";

await bundle(ROOT, { console: "test/tools/bench/holders/console-main.ts" }, process.argv[2]);
