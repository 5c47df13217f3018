import type { AlertCause, Successor } from "@/lib/contract";
import { findResolvedTitle } from "./ending";
import type { Finding } from "./facts";
import { closeAbsent, countJoined, listUntold, updateMembers } from "./members";
import { listNotices, type Notice, summarize } from "./notices";
import type { ObservedProblems } from "./problems";
import { isOpen, listResources, type StoredAlert, type Told } from "./state";
import { findSuccessor } from "./successor";

/** Where messages go: a webhook, or the browsers. */
export interface Channel {
  readonly id: string;
  readonly causes: readonly AlertCause[];
  /** How long a problem must last, milliseconds. */
  readonly afterMs: number;
  /** For a receiver that keeps paging until the alert resolves. */
  readonly resolvesWhileSilenced?: boolean;
  /** This console re-sends lasting alerts while it cannot see what other consoles send. */
  readonly resendsAlone?: boolean;
  /** Number of messages about locks that its queue can take. The others stay due. */
  readonly room?: number;
  /** IDs of the alerts that have a message in its queue. What they gain meanwhile waits for that. */
  readonly queued?: ReadonlySet<string | undefined>;
}

/** A message that is due. */
export interface News {
  readonly channel: string;
  /** `missed`: the alert has ended, and its first message never found room. */
  readonly event: "began" | "ended" | "missed";
  readonly isUpdate?: boolean;
  /** The locks that have joined since the previous message. */
  readonly gained?: readonly string[];
  readonly alert: Notice;
  readonly order: number;
  readonly endReason?: string;
  readonly successor?: Successor;
}

/** An alert that is over is kept for this time: when it returns, that is not new. Milliseconds. */
export const KEPT_MS = 60 * 60 * 1000;
const KEPT_MAX = 500;
const RESOURCES_MAX = 20;
const OCCURRENCES_MAX = 10;
/** The time between messages about what an alert has gained doubles from this, up to `KEPT_MS`. */
const UPDATE_AFTER_MS = 60_000;
/** Of all alerts of one channel, so that a storm among alerts that are firing already is no flood. */
const UPDATES_PER_MINUTE = 3;
const UNTOLD: Told = { since: null, ends: 0 };
/** How long a problem must be gone before that is a message, at most for the first time, and at least after it returned, milliseconds. */
const CALM_MS_MAX = 30_000;
const RETURNED_CALM_MS = 10_000;

/** What decides which messages are due. */
interface Terms {
  readonly channels: readonly Channel[];
  readonly isSilenced: (alert: StoredAlert) => boolean;
  /** Epoch milliseconds. */
  readonly now: number;
}

/**
 * Compares the alerts with what is seen now.
 *
 * A problem that lasts for `afterMs` is one message, and its end another one. One that returns must be gone twice as long each time before its end is a
 * message, so that a problem that comes and goes sends few. An alert that gains a lock, a hold or a proof is sent again, with growing delays. While an alert is silenced nothing is due; what has changed until then is due afterwards.
 *
 * An alert whose locks are all silenced does not fire, but still resolves where it had fired. It fires again when a silence ends or another lock joins it.
 */
export function progress(
  alerts: readonly StoredAlert[],
  observed: ObservedProblems,
  terms: Terms,
): { readonly alerts: StoredAlert[]; readonly news: News[] } {
  const { channels, isSilenced, now } = terms;
  const problems = new Map(observed.problems.map((problem) => [problem.id, problem]));
  const known = new Set(alerts.map(({ id }) => id));
  const silenced = new Set(alerts.filter(({ scope }) => scope?.isSilenced).map(({ id }) => id));
  const added = observed.problems.filter(({ id }) => !known.has(id));
  const seen = [
    ...alerts,
    ...added.map((problem): StoredAlert => ({ ...problem, since: now, goneAt: null, told: {} })),
  ].map((alert) => lookedAt(alert, problems.get(alert.id), observed, now));
  const outageEndedAt = seen.find(({ cause }) => cause === "no_quorum")?.goneAt ?? 0;
  const results = channels.map((channel) => {
    const own = seen.filter(({ cause }) => channel.causes.includes(cause));
    const steps = own.map((alert): Step => {
      if (isSuperseded(alert, seen)) return { alert, due: null };
      const due = eventFor(channel, alert, {
        isSeen: problems.has(alert.id),
        wasSilenced: silenced.has(alert.id),
        // The delay starts again when the worse alert ends, so that nodes returning one by one send no new message.
        delayedFrom: Math.max(alert.since, alert.cause === "one_failure_away" ? outageEndedAt : 0),
        now,
      });
      return { alert, due: !isSilenced(alert) || (due === "ended" && channel.resolvesWhileSilenced) ? due : null };
    });
    return { id: channel.id, ...notify(channel, steps, now) };
  });
  const after = seen.map((alert) => {
    const entries = results.flatMap(({ id, told }) => (told.has(alert.id) ? [[id, told.get(alert.id)]] : []));
    const isAnnounced = results.some(
      ({ id, told }) => alert.told[id]?.since == null && told.get(alert.id)?.since != null,
    );
    return { ...alert, ...(isAnnounced && closeAbsent(alert)), told: Object.fromEntries(entries) };
  });
  const shown = seen.filter((alert) => !isSuperseded(alert, seen));
  const news = results
    .flatMap((result) => result.news)
    .map((each) => (each.event === "ended" ? { ...each, successor: findSuccessor(each.alert.members, shown) } : each));
  return { alerts: dropOld(after, now), news };
}

/** Resolves what these channels were told is firing, silenced or not. */
export function resolveAll(
  alerts: readonly StoredAlert[],
  channels: readonly string[],
  endReason: string,
  now: number,
): { readonly alerts: StoredAlert[]; readonly news: News[] } {
  const order = Math.max(now, ...alerts.flatMap(({ told }) => Object.values(told).map(({ at = 0 }) => at + 1)));
  return {
    alerts: alerts.map((alert) => ({
      ...alert,
      goneAt: alert.goneAt ?? now,
      told: Object.fromEntries(Object.keys(alert.told).map((id) => [id, { ...UNTOLD, at: order }])),
    })),
    news: channels.flatMap((channel) =>
      [...listNotices(alerts, channel).values()].map(
        (notice): News => ({ channel, event: "ended", alert: { ...notice, text: endReason }, order, endReason }),
      ),
    ),
  };
}

interface Step {
  readonly alert: StoredAlert;
  /** `waiting`: it fires once it has lasted long enough. `gained`, `proven`: it is firing, and has more to tell. */
  readonly due: News["event"] | "waiting" | "gained" | "proven" | null;
}

/** The messages for one channel, and what it knows afterward, by alert ID. */
function notify(channel: Channel, steps: readonly Step[], now: number): { told: Map<string, Told>; news: News[] } {
  const toldOf = (alert: StoredAlert): Told => alert.told[channel.id] ?? UNTOLD;
  const orderAfter = (alerts: readonly StoredAlert[]): number =>
    Math.max(now, ...alerts.map((alert) => (toldOf(alert).at ?? -1) + 1));
  const alerts = steps.map(({ alert }) => alert);
  const told = new Map(alerts.filter((alert) => channel.id in alert.told).map((alert) => [alert.id, toldOf(alert)]));
  const select = (due: Step["due"]): StoredAlert[] =>
    steps.filter((step) => step.due === due).map(({ alert }) => alert);
  const [firing, waiting, ending] = [new Set(select("began")), select("waiting"), new Set(select("ended"))];
  const news: News[] = [];
  const hasRoom = ({ locks }: StoredAlert): boolean =>
    locks.length === 0 || news.length < (channel.room ?? Number.POSITIVE_INFINITY);

  for (const cause of channel.causes) {
    const due = [...firing].filter((alert) => alert.cause === cause && toldOf(alert).since === null);
    // An overflow alert is a summary already.
    const single = due.filter(({ growth }) => growth === undefined);
    const summary = summarize(single, waiting.filter((alert) => alert.cause === cause).length);
    const groups = due.filter((alert) => summary === null || !single.includes(alert)).map((alert) => [alert]);
    for (const group of summary === null ? groups : [single, ...groups]) {
      if (!group.every(hasRoom)) {
        for (const alert of group) told.set(alert.id, { ...toldOf(alert), isMissed: true });
        continue;
      }
      const at = orderAfter(group);
      const announced = group.map((alert) => {
        const next = {
          since: alert.since,
          ends: toldOf(alert).ends,
          updates: toldOf(alert).updates,
          ...describeTold(alert, at),
          ...(group === single && summary),
        };
        told.set(alert.id, next);
        return { ...alert, told: { [channel.id]: next } };
      });
      for (const alert of listNotices(announced, channel.id).values())
        news.push({ channel: channel.id, event: "began", alert, order: at });
    }
  }

  for (const alert of select("missed")) {
    told.set(alert.id, { ...toldOf(alert), isMissed: undefined });
    news.push({ channel: channel.id, event: "missed", alert: { ...alert, revision: 0, members: [alert] }, order: now });
  }

  const [gaining, proven] = [new Set(select("gained")), new Set(select("proven"))];
  const notices = [...listNotices(alerts, channel.id).values()];
  const lastToldAt = ({ members }: Notice): number => Math.max(...members.map((alert) => toldOf(alert).at ?? 0));
  let updatesLeft =
    UPDATES_PER_MINUTE -
    notices.filter((each) => each.revision > 0 && Math.abs(now - lastToldAt(each)) < 60_000).length;
  // Those that have waited longest get the updates first.
  for (const notice of gaining.size > 1 ? notices.toSorted((a, b) => lastToldAt(a) - lastToldAt(b)) : notices) {
    const { members } = notice;
    const at = orderAfter(members);
    const lasting = members.filter((alert) => !ending.has(alert));
    const mayUpdate = updatesLeft > 0 && !channel.queued?.has(notice.id);
    const hasGained = lasting.some((alert) => proven.has(alert) || (mayUpdate && gaining.has(alert)));
    const isResent = hasGained || lasting.some((alert) => firing.has(alert));
    const event = lasting.length === 0 ? "ended" : isResent ? "began" : null;
    if (event !== null && !members.every(hasRoom)) continue;
    const revision = notice.revision + Number(hasGained);
    updatesLeft -= Number(hasGained);
    if (event !== null) news.push({ ...describeChange(notice, channel.id, event, revision), order: at });
    for (const alert of members) {
      const before = toldOf(alert);
      if (ending.has(alert)) told.set(alert.id, { since: null, ends: before.ends + 1, updates: before.updates, at });
      else if (event === "began")
        told.set(alert.id, {
          ...before,
          ...describeTold(alert, at),
          revision,
          updates: (before.updates ?? 0) + Number(hasGained),
        });
      // A re-send can undo another console's resolved message, so the merge must see it as the later one.
      else if (channel.resendsAlone && alert.goneAt === null) told.set(alert.id, { ...before, at });
    }
  }
  return { told, news };
}

/** What a channel knows of an alert after a message about it. */
function describeTold(alert: StoredAlert, at: number): Partial<Told> {
  const { growth, title, members } = alert;
  if (members === undefined) return { at, growth };
  const hasProof = members.some(({ isProven, since }) => isProven && since !== null);
  return {
    at,
    growth,
    title,
    joined: countJoined(alert),
    holdCount: alert.holdCount ?? 0,
    ...(hasProof && { hasProof }),
  };
}

/** A further message about an alert. Its end has the title that the channel knows, not that of a lock that joined since. */
function describeChange(
  notice: Notice,
  channel: string,
  event: "began" | "ended",
  revision: number,
): Omit<News, "order"> {
  const gained = [
    ...new Set(notice.members.flatMap((alert) => listUntold(alert, channel)).map(({ resource }) => resource)),
  ];
  const { title = notice.title, summary } = notice.members[0]?.told[channel] ?? {};
  const isRenamed = event === "ended" && gained.length > 0 && summary === undefined;
  return {
    channel,
    event,
    isUpdate: event === "began",
    gained,
    alert: { ...notice, revision, ...(isRenamed && { title }) },
  };
}

/** Whether a worse alert replaces this one. It then neither fires nor resolves: "resolved" would be a false all-clear. */
export function isSuperseded({ cause, goneAt }: StoredAlert, alerts: readonly StoredAlert[]): boolean {
  if (cause !== "one_failure_away" || goneAt !== null) return false;
  return alerts.some((other) => other.cause === "no_quorum" && other.goneAt === null);
}

export function lookedAt(
  alert: StoredAlert,
  finding: Finding | undefined,
  { isOver, describeEnding, recallHolds, hasEnded = () => false }: ObservedProblems,
  now: number,
): StoredAlert {
  if (finding === undefined) {
    if (!isOpen(alert)) return alert;
    const unseen = { ...alert, ...updateMembers(alert, undefined, hasEnded, now) };
    if (alert.goneAt !== null || !isOver(alert)) return unseen;
    return {
      ...unseen,
      goneAt: now,
      title: findResolvedTitle(alert),
      ending: describeEnding?.(alert),
      earlier: undefined,
    };
  }
  const { overflow, holds, ...problem } = finding;
  // Holds that leave lower the number above which the alert has gained some.
  const lowered = Object.entries(alert.told).map(([id, told]) => {
    const least = alert.goneAt === null ? (holds?.count ?? 0) : 0;
    return [id, least < (told.holdCount ?? 0) ? { ...told, holdCount: least } : told];
  });
  const { title, since, goneAt, ending, occurrences = [] } = alert;
  const earlier = goneAt === null ? (alert.allResources ?? []) : [];
  const ended = goneAt === null ? [] : [{ title, since, endedAt: goneAt, resources: listResources(alert), ending }];
  return {
    ...problem,
    allResources: problem.scope && [...new Set([...earlier, ...problem.scope.resources])].slice(0, RESOURCES_MAX),
    earlier: recallHolds?.(alert, finding),
    ...updateMembers(alert, holds, hasEnded, now),
    told: Object.fromEntries(lowered),
    growth: overflow && (alert.growth ?? 0) + Number(overflow.hasGrown),
    since: goneAt === null ? since : now,
    firstSince: alert.firstSince ?? ended[0]?.since,
    occurrences: [...ended, ...occurrences].slice(0, OCCURRENCES_MAX),
    goneAt: null,
  };
}

interface Sighting {
  readonly isSeen: boolean;
  readonly wasSilenced: boolean;
  /** When the channel's delay began, epoch milliseconds. */
  readonly delayedFrom: number;
  readonly now: number;
}

/** What a channel must be told now. */
function eventFor(
  { id, afterMs }: Channel,
  alert: StoredAlert,
  { isSeen, wasSilenced, delayedFrom, now }: Sighting,
): Step["due"] {
  const { cause, goneAt, scope, growth = 0, holdCount = 0, told } = alert;
  const before = told[id] ?? UNTOLD;
  // A second holder may have done harm in a moment.
  const lastsMs = cause === "two_holders" ? 0 : afterMs;
  const mayFire = isSeen && !scope?.isSilenced;
  if (before.since === null && !mayFire) return before.isMissed && goneAt !== null ? "missed" : null;
  if (before.since === null) return now - delayedFrom >= lastsMs ? "began" : "waiting";
  if (mayFire && wasSilenced) return "began";
  const joined = listUntold(alert, id).filter(({ since }) => since !== null && now - since >= lastsMs);
  if (mayFire && !before.hasProof && joined.some(({ isProven }) => isProven)) return "proven";
  const hasGained = joined.length > 0 || growth > (before.growth ?? 0) || holdCount > (before.holdCount ?? holdCount);
  const delayMs = Math.min(KEPT_MS, UPDATE_AFTER_MS * 2 ** (before.updates ?? 0));
  if (mayFire && hasGained && Math.abs(now - (before.at ?? 0)) >= delayMs) return "gained";
  return goneAt !== null && now - goneAt >= calmMs(afterMs, before.ends) ? "ended" : null;
}

function calmMs(afterMs: number, ends: number): number {
  const first = Math.min(afterMs, CALM_MS_MAX);
  return ends === 0 ? first : Math.min(KEPT_MS, Math.max(first, RETURNED_CALM_MS) * 2 ** ends);
}

/**
 * Keeps the open alerts and the recent ones. Those that were announced come first, since they delay repeated messages.
 * One that was never announced is dropped if another alert continues with its locks.
 */
function dropOld(alerts: readonly StoredAlert[], now: number): StoredAlert[] {
  const wasTold = ({ told }: StoredAlert): boolean => Object.keys(told).length > 0;
  const continued = new Set(
    alerts.flatMap(({ goneAt, locks }) => (goneAt === null ? locks.map(({ resource }) => resource) : [])),
  );
  const isReplaced = ({ goneAt, locks }: StoredAlert): boolean =>
    goneAt === now && locks.some(({ resource }) => continued.has(resource));
  const recent = alerts
    .filter((alert) => !isOpen(alert) && now - (alert.goneAt ?? 0) < KEPT_MS && (wasTold(alert) || !isReplaced(alert)))
    .sort((a, b) => Number(wasTold(b)) - Number(wasTold(a)) || (b.goneAt ?? 0) - (a.goneAt ?? 0));
  const kept = new Set(recent.slice(0, KEPT_MAX));
  return alerts.filter((alert) => isOpen(alert) || kept.has(alert));
}
