import { hash } from "node:crypto";
import { HASHED_NAME_PREFIX } from "@/lib/contract";
import { bytesOf } from "@/lib/masters/layouts";

/** Stands for a name that may be a secret, in the audit log and in the console's log. */
export function hashKeyName(resource: string): string {
  return HASHED_NAME_PREFIX + hash("sha256", Buffer.from(bytesOf(resource), "latin1"));
}
