import type * as z from "zod";
import type { AuditEntry, auditQuerySchema } from "@/lib/api/contract";
import type { UnreadableLines } from "./entries-in";

/** With a cursor only entries older than the one with this id; none when there is no such entry. */
export type AuditFilter = z.infer<typeof auditQuerySchema>;

/** The append-only record of operators' actions. */
export interface AuditLog {
  /**
   * Adds one entry. Resolves when it is on disk, so that it survives a crash of the machine.
   * @throws Error with a sentence for the operator; the action must not be done then
   */
  append(entry: AuditEntry): Promise<void>;
  /** The newest matching entries, newest first. */
  list(filter: AuditFilter): Promise<readonly AuditEntry[]>;
  /** Lines that cannot be parsed and are not listed; null when there are none. */
  unreadable(): Promise<UnreadableLines | null>;
  /** Why nothing can be written now, in a sentence for the operator; null when it can. */
  problem(): Promise<string | null>;
  close(): Promise<void>;
}
