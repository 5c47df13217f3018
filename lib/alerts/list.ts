import { type AlertList, decodeLockScope, type KeyFilter, matchSilencedLocks } from "@/lib/contract";
import type { Facts } from "./facts";
import { appendHosts } from "./lock-rules";
import { markUnconfirmed, observeProblems } from "./problems";
import { isSuperseded, KEPT_MS, lookedAt } from "./progress";
import { areLocksSilenced, isAlertSilenced } from "./silences";
import { type AlertState, listResources, type Message } from "./state";
import { findSuccessor } from "./successor";
import type { Webhook } from "./webhook";

/** The answer of `GET /alerts`. @param browsers the channel that stands for browsers */
export function alertListOf(
  { alerts, mutes, messages }: AlertState,
  webhooks: ReadonlyMap<string, Webhook>,
  { now, browsers }: { readonly now: number; readonly browsers: string },
  maySeeHost: KeyFilter = () => false,
): AlertList {
  const shown = alerts.filter((alert) => !isSuperseded(alert, alerts));
  const lasting = shown.filter(({ goneAt }) => goneAt === null);
  const silences = mutes.filter(({ until }) => until > now);
  const areAllCovered = (names: readonly string[]): boolean =>
    names.length > 0 && names.every(matchSilencedLocks(silences));
  const listed = shown.map((alert) => {
    const { id, cause, title, text, nextStep, runbookUrl, page, since, goneAt, told } = alert;
    const [first] = alert.locks;
    const hasSilencedLocks = areLocksSilenced(alert, silences);
    return {
      id,
      cause,
      title,
      text: appendHosts(
        text,
        alert.locks.filter(({ resource }) => maySeeHost(resource)),
      ),
      nextStep: first && maySeeHost(first.resource) ? (alert.operatorStep ?? nextStep) : nextStep,
      runbookUrl,
      page,
      since,
      firstSince: alert.firstSince,
      occurrences: alert.occurrences
        ?.filter(({ endedAt }) => now - endedAt < KEPT_MS)
        .map((each) => ({ ...each, isSilenced: isAlertSilenced(alert, silences) || areAllCovered(each.resources) })),
      endedAt: goneAt,
      ending: alert.ending,
      successor: goneAt === null ? undefined : findSuccessor([alert], lasting),
      raisedAt: hasSilencedLocks
        ? null
        : ((told[browsers]?.revision ? told[browsers].at : told[browsers]?.since) ?? null),
      isUnconfirmed: goneAt === null && alert.isUnconfirmed === true,
      isSilenced: hasSilencedLocks || isAlertSilenced(alert, silences),
      resources: listResources(alert),
    };
  });
  return {
    readAt: now,
    alerts: listed.sort(
      (a, b) =>
        Number(a.endedAt !== null) - Number(b.endedAt !== null) || (b.endedAt ?? b.since) - (a.endedAt ?? a.since),
    ),
    mutes: silences.map((silence) => ({ ...silence, ...decodeLockScope(silence.cause) })),
    webhooks: [...webhooks].map(([id, { name, causes, afterMs }]) => ({ id, name, causes: [...causes], afterMs })),
    deliveries: messages
      .map(({ id, at, webhook, event, title, tries, nextAt, failure }) => {
        const name = webhooks.get(webhook)?.name ?? "Removed webhook";
        return { id, at, webhook: name, event, title, state: stateOf({ nextAt, failure }), tries, failure };
      })
      .sort((a, b) => b.at - a.at),
  };
}

function stateOf({ nextAt, failure }: Pick<Message, "nextAt" | "failure">): AlertList["deliveries"][number]["state"] {
  if (nextAt !== null) return "waiting";
  return failure === null ? "delivered" : "failed";
}

/** Checks another process's alerts against current facts, for display only. They may come from a backup or a crashed console. */
export function recheckAlerts(state: AlertState, facts: Facts): AlertState {
  const silences = state.mutes.filter(({ until }) => until > facts.now);
  const observed = observeProblems(facts, { ...state, mutes: silences, seenHere: new Set() });
  const alerts = state.alerts.map((alert) => {
    if (alert.goneAt !== null) return alert;
    const problem = observed.problems.find(({ id }) => id === alert.id);
    return markUnconfirmed(lookedAt(alert, problem, observed, facts.now), observed, facts);
  });
  return { ...state, alerts };
}
