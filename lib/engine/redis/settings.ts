import type { Settings } from "@/lib/engine/core";
import type { GuardMode } from "./guard/guard";

/** The second argument of `new Redlock()`: settings for the client, and defaults for its calls. */
export interface RedlockSettings extends Partial<Settings> {
  /**
   * The restart guard keeps a master that may have lost locks from granting them a second time.
   *
   * `mode`:
   * - "auto", the default: holders reclaim their locks after a restart, and others wait for at most 30s. It needs no setup.
   * - "full": it cannot vote until all lost locks have expired (its quarantine). New masters also start in quarantine
   *   unless you call `bootstrap`, and every client must use the same list of masters.
   * - "connection": as "full", but checked once per connection, which is unsafe behind a proxy that can switch servers.
   * - "off": no guard, and no marker key.
   *
   * `maxTtlMs`: the longest TTL that any client uses, in milliseconds. If it is set, a longer TTL is refused. Otherwise
   * the full guard assumes 60,000, and a longer TTL causes a warning. If the client's own `maxTtlMs` is higher, the guard uses
   * that, with a warning.
   */
  readonly guard?: { readonly mode: GuardMode; readonly maxTtlMs?: number };
  /** Whether requests of the same turn of the event loop are sent to a node together. Default true. */
  readonly coalesce?: boolean;
}
