// lib/alerts: tells people of problems. problems.ts says what is seen now, progress.ts compares that with the stored alerts and says which messages are
// due, outbox.ts sends them to the webhooks. alerts.ts keeps everything in one row of the store.

export { Alerts } from "./alerts";
export { measureStep, readClockOffset } from "./clock";
export { type Facts, listAlertingIssues } from "./facts";
export type { Webhook } from "./webhook";
