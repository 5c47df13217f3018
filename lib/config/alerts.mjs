// REDLOCK_ALERTS: where messages about problems are sent, as JSON.
//
// [{ "url": "https://hooks.slack.com/services/…", "form": "slack", "causes": ["no_quorum", "two_holders"], "afterMs": 30000 }]

import { readDuration } from "./duration.mjs";
import { readEntries } from "./json-list.mjs";

const PARTS = ["url", "form", "causes", "afterMs"];
const FORMS = ["json", "slack", "teams"];
/** As in lib/api/contract/alerts.ts. */
const CAUSES = ["no_quorum", "one_failure_away", "two_holders", "stuck", "no_expiry", "quarantined"];
const WEBHOOKS_MAX = 20;
const AFTER_MS = 30_000;
const AFTER_MS_MAX = 24 * 60 * 60 * 1000;

/**
 * @param {string | null} text JSON, or the path of a file with it
 * @param {(path: string) => string} readFile
 * @param {string[]} errors a sentence is added for each mistake; none of them has a part of a URL, which is a secret
 * @returns {import("@/lib/alerts").Webhook[]}
 */
export function readAlerts(text, readFile, errors) {
  return readEntries("REDLOCK_ALERTS", text, { readFile, errors, entriesMax: WEBHOOKS_MAX, isSecret: true }, readEntry);
}

function readEntry(entry, wrong) {
  if (Object.keys(entry).some((name) => !PARTS.includes(name)))
    wrong.push(`it has a part without a meaning; these have one: ${PARTS.join(", ")}.`);
  const { url, form = "json", causes = CAUSES } = entry;
  const after = readDuration(String(entry.afterMs ?? AFTER_MS), "ms");
  const problem = urlProblem(url);
  if (problem !== null) wrong.push(problem);
  if (!FORMS.includes(form)) wrong.push(`form must be one of ${FORMS.join(", ")}.`);
  if (!Array.isArray(causes) || causes.length === 0 || causes.some((cause) => !CAUSES.includes(cause))) {
    wrong.push(`causes must be a list of some of these, or be left out for all: ${CAUSES.join(", ")}.`);
  }
  if ("problem" in after || after.ms > AFTER_MS_MAX) {
    wrong.push(`afterMs must be a number of milliseconds from 0 to ${AFTER_MS_MAX}.`);
  }
  if (problem !== null) return undefined;
  // Everything behind the host can be a password.
  const { protocol, host } = new URL(url);
  return { url, form, causes, afterMs: after.ms, name: `${form} to ${protocol}//${host}/***` };
}

function urlProblem(url) {
  if (typeof url !== "string" || !/^https?:\/\//i.test(url) || !URL.canParse(url)) {
    return "url must be the address of the webhook, with https:// in front.";
  }
  const { username, password } = new URL(url);
  return username + password === "" ? null : "url must not have a user or a password in front of the host.";
}
