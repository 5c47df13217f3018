// One hold of one key on one server, as the commands in a trace show it. Times are monotonic milliseconds.

import { hostOf } from "@/lib/contract";
import type { Thread } from "@/lib/masters/layouts";
import type { HoldEntry } from "../records/hold-table";
import type { EntryCount } from "./entry-count";

/** A connection that acquired or renewed the key. Values are as MONITOR prints them. */
export interface Writer {
  /**
   * A `renewal` compares the token. A `ttl_change` names no token, and may come from anyone; it is a `plain_renewal`
   * once its connection repeats it.
   */
  readonly kind: "acquire" | "renewal" | "plain_renewal" | "ttl_change";
  readonly address: string;
  readonly at: number;
  /** One of these is the holder's token. */
  readonly values: readonly string[];
  /** Its connection has already been noted as the holder's in the recorded hold. */
  isRecorded: boolean;
}

/** How the key of a traced hold disappeared. `decideTracedEnd` decides whether that was a release. */
export interface TracedEnd {
  /** `unknown`: it was overwritten, or removed by a console. */
  readonly cause: "deleted" | "deleted_by_earlier_holder" | "expired" | "unknown";
  readonly at: number;
  /** The hold's `lastTtlAt` when it ended. */
  readonly lastTtlAt: number | null;
}

export interface TracedHold {
  /** The time of the acquire, or else of the first command on the key that the trace saw. */
  readonly seenFrom: number;
  /** The values that its key had, as far as commands have shown them. */
  values: readonly string[];
  /** The trace saw it begin. */
  isAcquired: boolean;
  /** The key is known to have been free before, so that the acquire cannot have been a refused attempt. */
  wasFree: boolean;
  /** The acquire would have written nothing if the key had existed, as with `SET NX`. */
  wasOnlyIfAbsent: boolean;
  /** Another client was refused while it lasted. */
  wasContended: boolean;
  /** It is a read lock. */
  isShared: boolean;
  /** Null where the trace cannot tell. */
  acquirer: Writer | null;
  renewer: Writer | null;
  /** The connections that have renewed it, with the time of the last renewal by each. */
  renewers: Map<string, number> | null;
  /** The holder's thread, if the token names one, as Redisson's do. */
  thread: Thread | null;
  /** The count of a reentrant lock; null until the holder enters the lock a second time. */
  count: EntryCount | null;
  /** When a refused client last extended its TTL, if its holder has not renewed it since. */
  keptAliveAt: number | null;
  /** When its holder seemed to release by setting a final TTL instead of deleting the key, as ShedLock can. */
  lastTtlAt: number | null;
  end: TracedEnd | null;
  /** The same hold in the record, once a reading has shown it. */
  recorded: HoldEntry | undefined;
}

export function createTracedHold(seenFrom: number, values: readonly string[]): TracedHold {
  return {
    seenFrom,
    values,
    isAcquired: false,
    wasFree: false,
    wasOnlyIfAbsent: false,
    wasContended: false,
    isShared: false,
    acquirer: null,
    renewer: null,
    renewers: null,
    thread: null,
    count: null,
    keptAliveAt: null,
    lastTtlAt: null,
    end: null,
    recorded: undefined,
  };
}

/** The connections that acquired or renewed a hold, with the time at which each last did. */
export function listWriters({ acquirer, renewers }: TracedHold): [address: string, at: number][] {
  const renewals = [...(renewers ?? [])];
  return acquirer === null ? renewals : [[acquirer.address, acquirer.at], ...renewals];
}

export function isFromHostOf(hold: TracedHold, address: string): boolean {
  const host = hostOf(address);
  return listWriters(hold).some(([writer]) => hostOf(writer) === host);
}
