// lib/redis: the name under which programs import the engine on Redis. It stays; the code is in lib/engine/redis.

import type * as engine from "@/lib/engine/redis";
import type * as masters from "@/lib/masters";
import { toKeySample } from "@/lib/masters";
import * as trace from "@/lib/trace/effect";

export * from "@/lib/engine/redis";
export * from "@/lib/masters";
// These were released as parts of lib/masters.
export {
  affectsAllKeys,
  type Call,
  type CommandRole,
  copyText,
  copyUse,
  hasEffect,
  isOwnAction,
  KeyRoles,
  type KeyUse,
  type LockCommand,
  type LockCommands,
  listCompared,
  listKeyUses,
  type Mistake,
  mayBeToken,
  type ReplayedHold,
  SECOND_COMMAND_MS,
  type SentArgument,
  type SentCommand,
  type SentValue,
  type Span,
  toHost,
  unescapeBytes,
} from "@/lib/trace/effect";

// Programs also write a `Master` of their own. Members that are newer than the first release are optional here, so that those still compile.

export interface MasterStatus extends Omit<engine.MasterStatus, "isVoting"> {
  readonly isVoting?: boolean;
}

type NewerMembers = "limits" | "keyspace" | "releaseLock" | "grantNextWaiter";

export interface Master extends Omit<masters.Master, NewerMembers | "status" | "probe"> {
  readonly limits?: masters.Master["limits"];
  keyspace?: masters.Master["keyspace"];
  releaseLock?: masters.Master["releaseLock"];
  grantNextWaiter?: masters.Master["grantNextWaiter"];
  status(): MasterStatus;
  probe(): Promise<MasterStatus>;
}

/** @deprecated The console no longer uses it. It stays because it was released. */
export function joinSpans(spans: readonly trace.Span[]): trace.Span {
  return spans.reduce(
    (a, b) => ({ count: a.count + b.count, from: Math.min(a.from, b.from), until: Math.max(a.until, b.until) }),
    { count: 0, from: Number.POSITIVE_INFINITY, until: Number.NEGATIVE_INFINITY },
  );
}

/** @deprecated The released name of `toKeySample`. */
export const asSighting = toKeySample;

/** @deprecated The released name of `ReplayedHold`. */
export type Tenure = trace.ReplayedHold;

export interface KeyStep extends trace.KeyStep {
  /** @deprecated The released name of `hold`. */
  readonly tenure: trace.ReplayedHold;
}

export class KeyModel extends trace.KeyModel {
  override replay(...args: Parameters<trace.KeyModel["replay"]>): KeyStep[] {
    return super.replay(...args).map((step) => ({ ...step, tenure: step.hold }));
  }
}
