import * as z from "zod";
import {
  type AlertList,
  AppError,
  alertListSchema,
  alertTestBodySchema,
  alertTestSchema,
  decodeLockScope,
  encodeLockScope,
  endpoint,
  mayChange,
  maySeeEveryKey,
  maySeeKey,
  momentSchema,
  refusedField,
} from "@/lib/contract";
import { isPatternWithin } from "@/lib/locks";
import { type ActionContext, type Caller, keyFilterOf, share } from "../context";
import { resourceSchema } from "../input";
import { recorded } from "../record";

/** The longest silence. One that nobody ends would otherwise hide a problem forever. */
const SILENCE_MS_MAX = 30 * 24 * 60 * 60 * 1000;

/** `checkScope` checks the permission, because a scope need not be a lock name. */
const BY_SCOPE = { names: (): string[] => [] };

const HIDDEN_ALERT = {
  title: "Alert about a hidden key",
  text: "You do not have permission to see one of its keys.",
  nextStep: "Ask an operator to open it.",
  page: "/",
};

const silenceBodySchema = z
  .strictObject({
    until: momentSchema.describe("When the silence ends, in ISO 8601 or as Unix time in ms; at most 30 days ahead."),
    cause: z
      .string()
      .max(64)
      .optional()
      .describe(
        "Alert type or alert ID to silence. Send at most one of `cause`, `node`, `resource` and `pattern`; " +
          "with none, all alerts are silenced.",
      ),
    node: z.string().max(64).optional().describe("Silences alerts that are due to this node alone."),
    resource: resourceSchema
      .optional()
      .describe("Exact name of the resource to silence. A name with `*` is refused unless such a lock is known."),
    pattern: z
      .string()
      .min(1, "enter a pattern such as orders:*")
      .max(1000)
      .optional()
      .describe("Glob pattern of the resources to silence."),
    reason: z.string().trim().max(500).optional().describe("Why the alerts are silenced, for the audit log."),
  })
  .refine(
    ({ cause, node, resource, pattern }) =>
      [cause, node, resource, pattern].filter((each) => each !== undefined).length <= 1,
    {
      path: ["node"],
      message: "specify at most one of cause, node, resource and pattern",
    },
  )
  .meta({ title: "SilenceRequest" });

export const listAlerts = endpoint("GET /alerts", {
  summary: "List alerts, silences and webhook deliveries",
  answer: alertListSchema,
  run: (_, context: ActionContext) => share(context, ["alerts"], () => alertsNow(context)),
});

export const addSilence = endpoint("POST /alerts/mutes", {
  summary: "Silence a lock, a pattern, a node, an alert type or all alerts",
  changes: BY_SCOPE,
  role: "operator",
  body: silenceBodySchema,
  answer: alertListSchema,
  async run({ body }, context: ActionContext) {
    const { until, node = null } = body;
    // Other silences do not store their locks, so a session's ID could not be recognized later.
    const text = body.reason ?? null;
    const reason = body.resource === undefined ? context.cluster.inventory.names.maskListedSessions(text) : text;
    const cause = body.cause ?? encodeLockScope(body);
    const scope = decodeLockScope(cause);
    checkScope(cause, context.caller);
    if (body.resource?.includes("*") && !isKnownLock(body.resource, context))
      throw refusedField("body", "resource", body.resource, "no known lock has this exact name; send it as `pattern`");
    const at = Math.round(context.cluster.wallClock());
    if (until <= at || until > at + SILENCE_MS_MAX) {
      throw refusedField("body", "until", until, "must be a time within the next 30 days");
    }
    const id = context.cluster.newId();
    const details = { id, until: new Date(until).toISOString(), cause, node, ...scope };
    const intent = {
      action: "alerts.muted",
      target: scope.resource ?? scope.pattern ?? cause ?? node ?? "all",
      reason,
      details,
    } as const;
    return recorded(context, intent, async () => {
      await context.cluster.alerts.addSilence({ id, at, until, person: context.caller.actor, reason, cause, node });
      const answer = await alertsNow(context);
      return { answer, outcome: "muted", details: { ...details, ...describeAlert(cause, answer) } };
    });
  },
});

export const removeSilence = endpoint("DELETE /alerts/mutes/{mute}", {
  summary: "End a silence",
  changes: BY_SCOPE,
  role: "operator",
  errors: ["not_found"],
  params: z.object({ mute: z.string().max(64).describe("Silence ID, from `GET /alerts`.") }),
  answer: alertListSchema,
  async run({ params }, context: ActionContext) {
    const silence = (await alertsNow(context)).mutes.find(({ id }) => id === params.mute);
    checkScope(silence?.cause ?? null, context.caller);
    const intent = {
      action: "alerts.unmuted",
      target: silence?.resource ?? silence?.pattern ?? params.mute,
      details: { id: params.mute },
    } as const;
    return recorded(context, intent, async () => {
      const ended = await context.cluster.alerts.removeSilence(params.mute);
      if (ended === null) throw new AppError("not_found", "Silence not found. It may have expired.");
      const { cause, node, person } = ended;
      const answer = await alertsNow(context);
      return {
        answer,
        outcome: "unmuted",
        details: { id: params.mute, cause, node, mutedBy: person, ...describeAlert(cause, answer) },
      };
    });
  },
});

export const testWebhook = endpoint("POST /alerts/test", {
  summary: "Send a test notification to a webhook",
  role: "operator",
  errors: ["not_found"],
  body: alertTestBodySchema,
  answer: alertTestSchema,
  async run({ body }, context: ActionContext) {
    const webhook = (await alertsNow(context)).webhooks.find(({ id }) => id === body.webhook);
    if (webhook === undefined) throw new AppError("not_found", "REDLOCK_ALERTS has no such webhook.");
    const intent = { action: "alerts.tested", target: webhook.name, details: {} } as const;
    return recorded(context, intent, async () => {
      const failure = await context.cluster.alerts.test(webhook.id, Math.round(context.cluster.wallClock()));
      const answer = { isDelivered: failure === null, failure };
      return { answer, outcome: failure === null ? "delivered" : "not_delivered", details: { failure } };
    });
  },
});

/** The title of a silenced alert, for the audit log, which outlives the alert and its ID. */
function describeAlert(cause: string | null, { alerts }: AlertList): { readonly alert?: string } {
  const alert = alerts.find(({ id }) => id === cause);
  return alert === undefined ? {} : { alert: alert.title };
}

function isKnownLock(name: string, context: ActionContext): boolean {
  const { names } = context.cluster.inventory;
  const hasName = (locks: Iterable<{ readonly resource: string }>): boolean =>
    Iterator.from(locks).some(({ resource }) => resource === name);
  return keyFilterOf(context)(name) && (hasName(names.listNames()) || hasName(names.listRecentNames()));
}

function checkScope(cause: string | null, { person }: Caller): void {
  if (person.patterns === null) return;
  const { resource, pattern } = decodeLockScope(cause);
  if (resource !== undefined && mayChange(person, resource)) return;
  if (pattern !== undefined && isPatternWithin(pattern, person.patterns)) return;
  throw new AppError("forbidden", `You may only change silences within ${person.patterns.join(", ")}.`);
}

/** An alert about a hidden key stays listed, without the words that may name it. */
export async function alertsNow(context: ActionContext): Promise<AlertList> {
  const { cluster } = context;
  const list = await cluster.alerts.list(Math.round(cluster.wallClock()), (resource) =>
    maySeeKey(context.caller.person, resource),
  );
  const maySee = keyFilterOf(context);
  const alerts = list.alerts.map((alert) => {
    const { resources = [] } = alert;
    return resources.every(maySee) ? alert : { ...alert, ...HIDDEN_ALERT, resources: resources.filter(maySee) };
  });
  // A delivery does not record its locks. Where any key is hidden, only a title that the caller can read above is known to be safe.
  const hidesKeys =
    alerts.some((alert, index) => alert !== list.alerts[index]) ||
    (!maySeeEveryKey(context.caller.person) && cluster.rules.all.some(({ kind }) => kind === "not_locks"));
  const titles = new Set(alerts.map(({ title }) => title));
  return {
    ...list,
    alerts: alerts.map((alert) => ({
      ...alert,
      occurrences: alert.occurrences?.filter(({ resources }) => resources.every(maySee)),
      family: alert.resources?.[0] && cluster.inventory.familyOf(alert.resources[0]),
    })),
    mutes: list.mutes.filter(({ resource }) => resource === undefined || maySee(resource)),
    deliveries: list.deliveries.map((each) =>
      hidesKeys && each.event !== "test" && !titles.has(each.title) ? { ...each, title: "Alert" } : each,
    ),
  };
}
