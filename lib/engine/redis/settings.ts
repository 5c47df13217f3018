import type { Settings } from "@/lib/engine/core";
import type { GuardMode } from "./guard/guard";

/** The second argument of `new Redlock()`: settings for the client, and defaults for its calls. */
export interface RedlockSettings extends Partial<Settings> {
  /**
   * The restart guard: a master that may have lost locks cannot vote until all of them have expired (its quarantine).
   * Default off, because new masters also start in quarantine unless you call `bootstrap`. Every client must use the
   * same list of masters.
   *
   * `mode`: "full" checks the master in every vote. "connection" checks once per connection, which is cheaper, but
   * unsafe behind a proxy that can switch servers. "off" disables the guard.
   *
   * `maxTtlMs`: the longest TTL that any client uses, in milliseconds. If it is set, a longer TTL is refused. Otherwise
   * 60,000 is assumed, and a longer TTL causes a warning. If the client's own `maxTtlMs` is higher, the guard uses
   * that, with a warning.
   */
  readonly guard?: { readonly mode: GuardMode; readonly maxTtlMs?: number };
  /** Whether requests of the same turn of the event loop are sent to a node together. Default true. */
  readonly coalesce?: boolean;
}
