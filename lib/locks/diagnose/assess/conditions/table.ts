// The table of conditions. Everything that the console says about a lock follows from the rows that apply to it.

import { HELD_LONG, RENEWED_LONG, STATED_AGE } from "./age";
import { DIFFERENT_MASTERS, LOST, TWO_HOLDERS } from "./exclusion";
import {
  CONNECTION_CLOSED,
  HOLDER_DISCONNECTED,
  HOLDER_UNRESPONSIVE,
  STOPPED_RENEWING,
  TOKEN_RETURNED,
} from "./holder";
import { AT_RISK, FORCE_EXPIRE_UNFINISHED, LEFTOVER, POSSIBLY_HELD, SPLIT, UNEVEN_EXPIRY } from "./nodes";
import { NO_PROGRESS } from "./progress";
import type { ConditionRow } from "./row";
import { CRASH_LOOP, EXPIRING, NO_LEADER } from "./series";
import { ABOVE_MAX_TTL, LONG_EXPIRY, NO_EXPIRY } from "./ttl";
import { ACCESSED, CLIENTS_REFUSED, DEADLOCK, QUEUE_STALLED } from "./waiters";

/** Worst first. A row can depend on those before it. */
export const CONDITIONS: readonly ConditionRow[] = [
  TWO_HOLDERS,
  TOKEN_RETURNED,
  NO_EXPIRY,
  LOST,
  DIFFERENT_MASTERS,
  SPLIT,
  LEFTOVER,
  CRASH_LOOP,
  NO_LEADER,
  HOLDER_DISCONNECTED,
  HOLDER_UNRESPONSIVE,
  CONNECTION_CLOSED,
  DEADLOCK,
  STOPPED_RENEWING,
  NO_PROGRESS,
  HELD_LONG,
  QUEUE_STALLED,
  CLIENTS_REFUSED,
  STATED_AGE,
  ACCESSED,
  RENEWED_LONG,
  LONG_EXPIRY,
  ABOVE_MAX_TTL,
  EXPIRING,
  FORCE_EXPIRE_UNFINISHED,
  POSSIBLY_HELD,
  AT_RISK,
  UNEVEN_EXPIRY,
];
