// For `node --require`: makes the process read its cgroup's files from the folder in TEST_CGROUP.

const fs = require("node:fs");

const { readFileSync } = fs;
fs.readFileSync = (path, ...rest) =>
  readFileSync(typeof path === "string" ? path.replace(/^\/sys\/fs\/cgroup/, process.env.TEST_CGROUP) : path, ...rest);
require("node:module").syncBuiltinESMExports();
