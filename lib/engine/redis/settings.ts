import type { Settings } from "@/lib/engine/core";
import type { GuardMode } from "./guard/guard";

export interface RedlockSettings extends Partial<Settings> {
  /**
   * The restart guard: a master that may have lost votes has none until every lock it may have forgotten has ended. Default off, since the first use
   * of masters without a marker waits for a quarantine, unless `bootstrap` is called. Every client must use the same list of masters.
   *
   * `maxTtlMs` is the longest ttl of any client. When given, a longer one is refused; otherwise a longer one makes quarantines longer.
   */
  readonly guard?: { readonly mode: GuardMode; readonly maxTtlMs?: number };
  /** Whether requests of the same turn of the event loop are sent to a node together. Default true. */
  readonly coalesce?: boolean;
}
