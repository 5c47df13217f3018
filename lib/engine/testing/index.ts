// lib/engine/testing: simulated Redis servers, a virtual clock and seeded random numbers, so that the engine can be tested without a server.

export { type CompatTestRedlock, type CompatTestRedlockOptions, createCompatTestRedlock } from "./compat-test-redlock";
export { SeededRandom } from "./seeded-random";
export { SimulatedNode } from "./simulated-node";
export { SimulatedServer, type SimulatedServerOptions } from "./simulated-server";
export { type SimulatedKey, SimulatedStore } from "./simulated-store";
export { createTestRedlock, type TestRedlock, type TestRedlockOptions } from "./test-redlock";
export { VirtualClock } from "./virtual-clock";
