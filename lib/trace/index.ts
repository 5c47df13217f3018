// lib/trace: from the commands that MONITOR prints to a finding. See README.md.

export { listOmissions, toAnswer } from "./answer/answer";
export { toTimeline } from "./answer/lanes";
export { listConclusions, listJoinedFindings, listNotes } from "./answer/released";
export { listClients } from "./answer/rows";
export { isComplete, summarize } from "./answer/summary";
export { concealFinding, listFindings, selectFindings, wordFinding } from "./find/find";
export type { Finding, TraceFacts } from "./find/finding";
export { findLastKey } from "./find/tests/totals";
export { joinAttempts } from "./join/join";
