// The program of every npm script: `node lib/setup/main.mjs <verb>`. It runs before packages are installed, so lib/setup is plain JavaScript without
// packages. The version of Node is checked before any other file is loaded, since an old one would fail there with a syntax error.

import { unsupportedNodeSentence } from "./node-version.mjs";

var problem = unsupportedNodeSentence(process.versions.node);
if (problem !== null) {
  console.error(problem);
  process.exitCode = 1;
} else {
  import("./verbs.mjs").then(function run(verbs) {
    return verbs.run(process.argv[2]);
  });
}
