// One hold of one key on one server, as the commands in a trace show it. Times are monotonic milliseconds.

import { hostOf } from "@/lib/contract";
import type { Thread } from "@/lib/masters/layouts";
import type { EntryCount } from "./entry-count";

/** A connection that acquired or renewed the key. Values are as MONITOR prints them. */
export interface Writer {
  /** A `ttl_change` names no token, and may come from anyone. It is a `plain_renewal` once its connection repeats it. */
  readonly kind: "acquire" | "renewal" | "plain_renewal" | "ttl_change";
  readonly address: string;
  readonly at: number;
  /** One of these is the holder's token. */
  readonly values: readonly string[];
}

export interface TracedEnd {
  /**
   * - released: a command deleted the key, or it expired after `shortenedAt`
   * - deleted: the late release of an earlier holder deleted the key
   * - unknown: it was overwritten, or removed by a console
   */
  readonly kind: "released" | "expired" | "deleted" | "unknown";
  /** When the key went. */
  readonly at: number;
}

export interface TracedHold {
  /** Its acquire, or else the first command on its key that the trace saw. */
  readonly seenFrom: number;
  /** The values that its key had, as far as commands have shown them. */
  readonly values: ReadonlySet<string>;
  /** The trace saw it begin. */
  isAcquired: boolean;
  /** The key is known to have been free before, so that the acquire cannot have been a refused attempt. */
  wasFree: boolean;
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
  thread: Thread | null;
  /** Null until its holder enters it a second time. */
  count: EntryCount | null;
  /** When a refused client last extended its TTL, if its holder has not renewed it since. */
  keptAliveAt: number | null;
  /** When its holder set a last TTL in place of deleting the key. */
  shortenedAt: number | null;
  end: TracedEnd | null;
}

export function createTracedHold(seenFrom: number, values: ReadonlySet<string>): TracedHold {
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
    shortenedAt: null,
    end: null,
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
