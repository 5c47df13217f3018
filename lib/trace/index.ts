// lib/trace: from the commands that MONITOR prints to a finding. See README.md.

export { formatMs, listRows } from "./answer/rows";
export { findMissedGrants, findOverlaps, listFindings, summarize } from "./find/joined-findings";
export { type Join, joinAttempts } from "./join/join";
