import * as z from "zod";
import {
  AppError,
  alertListSchema,
  alertTestBodySchema,
  alertTestSchema,
  endpoint,
  muteBodySchema,
  refusedField,
} from "@/lib/api/contract";
import type { ActionContext } from "./context";
import { recorded } from "./record";

/** A mute that nobody ends would hide a problem for ever, milliseconds. */
const MUTE_MS_MAX = 30 * 24 * 60 * 60 * 1000;

export const listAlerts = endpoint("GET /alerts", {
  summary: "Problems of which people are told, mutes, and what became of the messages",
  answer: alertListSchema,
  run: (_, context: ActionContext) => alertsNow(context),
});

export const mute = endpoint("POST /alerts/mutes", {
  summary: "Send no messages until a time: about everything, one cause, or one node",
  role: "operator",
  body: muteBodySchema,
  answer: alertListSchema,
  async run({ body: { until, cause = null, node = null, reason = null } }, context: ActionContext) {
    const at = Math.round(context.cluster.wallClock());
    if (until <= at || until > at + MUTE_MS_MAX) {
      throw refusedField("body", "until", until, "must be a time within the next 30 days");
    }
    const id = context.cluster.newId();
    const details = { id, until: new Date(until).toISOString(), cause, node };
    const intent = { action: "alerts.muted", target: cause ?? node ?? "all", reason, details } as const;
    return recorded(context, intent, async () => {
      await context.cluster.alerts.mute({ id, at, until, person: context.caller.actor, reason, cause, node });
      return { answer: await alertsNow(context), outcome: "muted", details };
    });
  },
});

export const endMute = endpoint("DELETE /alerts/mutes/{mute}", {
  summary: "End a mute before its time",
  role: "operator",
  errors: ["not_found"],
  params: z.object({ mute: z.string().max(64) }),
  answer: alertListSchema,
  run({ params }, context: ActionContext) {
    const intent = { action: "alerts.unmuted", target: params.mute, details: {} } as const;
    return recorded(context, intent, async () => {
      const ended = await context.cluster.alerts.unmute(params.mute);
      if (ended === null) throw new AppError("not_found", "This mute is over.");
      const { cause, node, person } = ended;
      return { answer: await alertsNow(context), outcome: "unmuted", details: { cause, node, mutedBy: person } };
    });
  },
});

export const testWebhook = endpoint("POST /alerts/test", {
  summary: "Send a test to one webhook of REDLOCK_ALERTS",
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

function alertsNow({ cluster: { alerts, wallClock } }: ActionContext) {
  return alerts.list(Math.round(wallClock()));
}
