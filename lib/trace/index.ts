// lib/trace: from the commands that MONITOR prints to a finding. See README.md.

export { toAnswer } from "./answer/answer";
export { disproves, listConclusions, type TracedConclusion } from "./answer/conclusions";
export { toTimeline } from "./answer/lanes";
export { listClients } from "./answer/rows";
export { summarize } from "./answer/summary";
export { concealFinding, listFindings, selectFindings, wordFinding } from "./find/find";
export type { Finding, TraceFacts } from "./find/finding";
export { findLastKey } from "./find/tests/commands";
export { joinAttempts } from "./join/join";
