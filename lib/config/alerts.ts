// REDLOCK_ALERTS. Webhook URLs and headers are secrets, so no message quotes a value.

import * as z from "zod";
import type { Webhook } from "@/lib/alerts";
import { ALERT_CAUSES, readDuration } from "@/lib/contract";
import { entry, jsonList, textWhere } from "./json";
import { DAY_MS } from "./values";

const FORMS = ["json", "slack", "teams", "alertmanager"] as const;
const CAUSES_ERROR = `causes must be a list of these values, or omitted for all: ${ALERT_CAUSES.join(", ")}.`;

const HEADERS_ERROR =
  'headers must map header names to non-empty, single-line ASCII text: { "Authorization": "Bearer …" }.';
const LABELS_ERROR =
  'labels must map Prometheus label names, except cause and alert_id, to text: { "env": "production" }.';
/** The HTTP client sets or rejects these. */
const RESERVED_HEADERS = [
  "connection",
  "content-length",
  "expect",
  "host",
  "keep-alive",
  "proxy-authorization",
  "transfer-encoding",
  "upgrade",
];

const headers = z
  .record(
    z.string().regex(/^[\w!#$%&'*+.^`|~-]+$/),
    textWhere((value) => /^[ -~]+$/.test(value), HEADERS_ERROR),
    HEADERS_ERROR,
  )
  .transform((given, context) => {
    const entries = Object.entries(given).map(([name, value]) => [name.toLowerCase(), value] as const);
    for (const [name] of entries) if (RESERVED_HEADERS.includes(name)) context.addIssue(`headers cannot set ${name}.`);
    return Object.fromEntries(entries);
  });

const labels = z.record(
  z.string().regex(/^(?!(cause|alert_id)$)[a-zA-Z_]\w*$/),
  textWhere((value) => value !== "", LABELS_ERROR),
  LABELS_ERROR,
);

const webhook = entry({
  url: textWhere(
    (url) => /^https?:\/\//i.test(url) && URL.canParse(url),
    "url must be the webhook's URL, starting with http:// or https://.",
  ).refine(
    (url) => !new URL(url).username && !new URL(url).password,
    "url must not contain a user name or password. Use an Authorization header in headers.",
  ),
  form: z.enum(FORMS, `form must be one of ${FORMS.join(", ")}.`).default("json"),
  headers: headers.optional(),
  labels: labels.optional(),
  causes: z
    .array(z.enum(ALERT_CAUSES, CAUSES_ERROR), CAUSES_ERROR)
    .min(1)
    .default([...ALERT_CAUSES]),
  afterMs: z
    .unknown()
    .optional()
    .transform((value, context) => {
      const duration = readDuration(String(value ?? 30_000), "ms");
      if ("ms" in duration && duration.ms <= DAY_MS) return duration.ms;
      context.addIssue(`afterMs must be a number of milliseconds from 0 to ${DAY_MS}.`);
      return z.NEVER;
    }),
})
  .refine((hook) => hook.labels === undefined || hook.form === "alertmanager", "labels needs the form alertmanager.")
  .transform(
    (hook): Webhook => ({
      ...hook,
      url: hook.form === "alertmanager" ? addAlertsPath(hook.url) : hook.url,
      name: `${hook.form} to ${new URL(hook.url).origin}/***`,
    }),
  );

/** Accepts Alertmanager's base URL as well as its endpoint. */
function addAlertsPath(text: string): string {
  const url = new URL(text);
  url.pathname = url.pathname.replace(/(\/api\/v[12](\/alerts)?)?\/*$/, "/api/v2/alerts");
  return url.href;
}

export const webhooks = jsonList(webhook, { entriesMax: 20, isSecret: true });
