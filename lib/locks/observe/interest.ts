import type { Certainty, Rule } from "@/lib/contract";
import type { KeyContent } from "./mirror/key-state";

/** What admins have declared about name patterns. */
export interface DeclaredRules {
  readonly all: readonly Rule[];
  match(resource: string): Rule | null;
}

/**
 * What the later parts (`recognize`, `holds`, `diagnose`) have found out, which tells the mirror which keys to read and
 * keep. `loop/wiring.ts` provides it.
 */
export interface Interest {
  /** How a resource is listed now; undefined when it is not. */
  findCertainty(resource: string): Certainty | undefined;
  /** Whether any lock was listed since the start. */
  hasListed(): boolean;
  /**
   * Whether this token is a lock's, according to a trace, or the name's *cycles*: it was repeatedly written with a new
   * token and deleted.
   */
  isLockToken(resource: string, fingerprint: string, content: KeyContent): boolean;
  /** Whether the engine's client of this ID is known. */
  isClient(clientId: string): boolean;
  /** The families in which a lock was confirmed, also before the start. */
  listLockFamilies(): Iterable<string>;
  familyOf(name: string): string;
}
