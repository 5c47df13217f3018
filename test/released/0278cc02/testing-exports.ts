// Every export of the release. The type check fails if one is removed.
export type {
  createTestRedlock,
  PausableClock,
  SeededRandom,
  SimulatedKey,
  SimulatedNode,
  SimulatedServer,
  SimulatedServerOptions,
  SimulatedStore,
  TestRedlock,
  TestRedlockOptions,
  VirtualClock,
} from "@/lib/engine/testing";
