import type { InferredHold, Purpose } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import type { Layouts } from "@/lib/masters/layouts";
import type { Scheduler } from "../../common/scheduler";
import type { KeyState } from "../../observe/mirror/key-state";
import type { TracesView } from "../../observe/traces/trace-views";
import type { LockRules } from "../../recognize/rules";
import type { Holds } from "../holds";
import type { KeyHolds } from "./key-holds";

/** What the classes of this folder read, and whom they tell. `loop/wiring.ts` provides it. */
export interface HoldersSetup {
  readonly clock: Clock;
  readonly scheduler: Scheduler;
  readonly layouts: Layouts;
  readonly rules: LockRules | undefined;
  readonly holds: Holds;
  readonly traces: TracesView;
  /** This process continues from what a running console has stored. */
  readonly isCliCommand: boolean;
  isTraceContinuous(): boolean;
  isClient(clientId: string): boolean;
  reassess(resource: string): void;
  /** A reading shows another expiry than the traced commands imply. */
  onContradiction(node: string, resource: string, reading: KeyState): void;
  /** A trace has confirmed this name or its family. */
  onConfirmed(resource: string, proof: "releases" | "contention"): void;
  /** A trace has shown a hold that no reading has. @param purpose if the trace shows it */
  onUnread(hold: InferredHold, purpose?: Purpose): void;
}

/** The holds of each traced key, by its ID. */
export type HoldsByKey = ReadonlyMap<number, KeyHolds>;
