// What `import … from "redlock-console/testing"` gives.

export { type CompatTestRedlock, type CompatTestRedlockOptions, createCompatTestRedlock } from "./compat-test-redlock";
export { createTestRedlock, type TestRedlock, type TestRedlockOptions } from "./test-redlock";
