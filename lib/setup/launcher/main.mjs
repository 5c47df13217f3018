// Starts the installed command for main.cjs. As in ../main.mjs, the version of Node is checked before any other file is loaded.

import { unsupportedNodeSentence } from "../node-version.mjs";

var problem = unsupportedNodeSentence(process.versions.node);
if (problem !== null) {
  console.error(problem);
  process.exitCode = 1;
} else {
  import("./installed.mjs").then(function launch(launcher) {
    return launcher.launch(process.argv.slice(2));
  });
}
