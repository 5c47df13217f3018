import { randomUUID } from "node:crypto";
import {
  ALERT_CAUSES,
  type AlertCause,
  type AlertList,
  AppError,
  type KeyFilter,
  matchSilencedLocks,
  type PendingAlert,
  SerialQueue,
} from "@/lib/contract";
import type { Store } from "@/lib/database";
import { repeat } from "@/lib/engine/core";
import { measureStep, readClockOffset, SilenceTimers, shiftAlert } from "./clock";
import type { Facts } from "./facts";
import { Leadership } from "./leadership";
import { alertListOf, recheckAlerts } from "./list";
import { maintenanceIn } from "./node-rules";
import { listNotices } from "./notices";
import { hasFailed, measureRoom, Outbox, type OutboxOptions, withNews, withResults } from "./outbox";
import { markUnconfirmed, observeProblems } from "./problems";
import { type Channel, isSuperseded, progress, resolveAll } from "./progress";
import { isAlertSilenced } from "./silences";
import { type AlertState, type Message, readState, type Silence, type StoredAlert } from "./state";
import type { StateFileOptions } from "./state-file";
import { StateRow } from "./state-row";
import { type Webhook, webhooksById } from "./webhook";

/** Between two looks at the problems, milliseconds. */
export const EVERY_MS = 5000;
/** Another console takes over when the one that looks has missed so many looks. */
const MISSED_MAX = 3;
/** Tries to change the stored state while other consoles do. */
const TRIES_MAX = 10;
const SILENCES_MAX = 100;

/** Browsers show notifications of all causes that last for so long, milliseconds. */
const BROWSERS: Channel = { id: "browsers", causes: ALERT_CAUSES, afterMs: 30_000 };

type Change = (state: AlertState, isStored: boolean) => AlertState | null;

/** What this process knows beyond the stored state. */
interface Memory {
  /** Alerts whose problem it has seen itself. */
  readonly seenHere: ReadonlySet<string>;
  /** Pending messages that it has created. */
  readonly createdHere: ReadonlySet<string>;
  /** Missing unless it made the previous evaluation. */
  readonly previous?: { readonly clockOffsetMs: number; readonly overflowing: ReadonlySet<string> };
}

export interface AlertsOptions extends OutboxOptions {
  readonly store: Store;
  readonly webhooks: readonly Webhook[];
  readonly facts: (alerts: readonly StoredAlert[]) => Promise<Facts>;
  /** Called when the store begins to fail, and for each failure of `facts`. */
  readonly onFailure: (error: unknown) => void;
  /** File for a local copy of the state. */
  readonly copy?: StateFileOptions;
}

/** Tells people of the problems of one cluster, once for each, also when several consoles share a store. */
export class Alerts {
  readonly #options: AlertsOptions;
  readonly #row: StateRow;
  readonly #leadership: Leadership;
  readonly #webhooks: ReadonlyMap<string, Webhook>;
  readonly #outbox: Outbox;
  /** As it was last read or stored. */
  #latest: AlertState = readState(null);
  #memory: Memory = { seenHere: new Set(), createdHere: new Set() };
  readonly #silenceTimers = new SilenceTimers();
  /** Until this monotonic time, other consoles may not have stored what they sent during a database outage. */
  #aloneUntil = 0;
  #stopTimer: (() => void) | undefined;
  #isRetired = false;
  #evaluation: Promise<void> | null = null;
  readonly #changes = new SerialQueue();

  constructor(options: AlertsOptions) {
    this.#options = options;
    this.#leadership = new Leadership(options.clock, randomUUID(), MISSED_MAX * EVERY_MS);
    this.#row = new StateRow(options.store, options.onFailure, options.copy);
    this.#webhooks = webhooksById(options.webhooks);
    this.#outbox = new Outbox(this.#webhooks, options, () => {
      // Also after losing the leadership, or the new leader would send the message again.
      this.#change((state) => state).catch(options.onFailure);
    });
  }

  start(): void {
    // Loads the silences, in case the database fails before the first evaluation.
    this.#change(() => null).catch(this.#options.onFailure);
    const evaluate = (): void => {
      this.#evaluation ??= this.#look()
        .catch(this.#options.onFailure)
        .finally(() => {
          this.#evaluation = null;
        });
    };
    this.#stopTimer = repeat(this.#options.clock, EVERY_MS, evaluate, true);
  }

  /** For nodes that are no longer monitored: resolves every alert, and then only retries messages, until none is pending or it is stopped. */
  async retire(reason: string): Promise<void> {
    this.#isRetired = true;
    if (this.#stopTimer === undefined) this.start();
    await this.#change((state, isStored) => {
      const now = this.#options.wallClock();
      const { alerts, news } = resolveAll(state.alerts, [...this.#webhooks.keys()], reason, now);
      const resolved = { ...state, alerts, messages: withNews(state.messages, news, now) };
      return this.#leadership.lead(resolved, isStored) ?? resolved;
    });
  }

  get isRunning(): boolean {
    return this.#stopTimer !== undefined;
  }

  async stop(): Promise<void> {
    if (this.#stopTimer === undefined) return;
    this.#stopTimer();
    this.#stopTimer = undefined;
    await this.#outbox.stop();
    await this.#evaluation;
    await this.#change((state) => this.#leadership.leave(state));
  }

  /** Of the alerts, by cause, and of the last messages that have failed. Without a request to the store. */
  counts(): {
    readonly byCause: Readonly<Record<AlertCause, number>>;
    readonly failed: number;
    readonly failuresTotal: number;
  } {
    const { alerts, messages } = this.#latest;
    const lasting = alerts.filter((alert) => alert.goneAt === null && !isSuperseded(alert, alerts));
    const counted = ALERT_CAUSES.map((cause) => [cause, lasting.filter((alert) => alert.cause === cause).length]);
    const failed = messages.filter(hasFailed).length;
    return { byCause: Object.fromEntries(counted), failed, failuresTotal: this.#outbox.failures };
  }

  /** Says if a silence of all alerts, of stuck locks or of these locks will cover an alert. */
  async applySilences(
    pending: PendingAlert | undefined,
    resources: readonly string[],
  ): Promise<PendingAlert | undefined> {
    if (pending?.inMs == null) return pending;
    // Only a process that evaluates alerts follows the stored state. A direct command does not.
    const { mutes } =
      this.isRunning || !this.#options.store.isAvailable ? this.#latest : (await this.#row.read()).state;
    const dueAt = this.#options.wallClock() + pending.inMs;
    const silences = mutes.filter(({ until }) => until > dueAt);
    const isSilenced =
      silences.some(({ cause, node }) => node === null && (cause === null || cause === "stuck")) ||
      (resources.length > 0 && resources.every(matchSilencedLocks(silences)));
    return isSilenced ? { inMs: null, reason: "a silence covers it, until that ends." } : pending;
  }

  /** @param now epoch milliseconds */
  async list(now: number, maySeeHost?: KeyFilter): Promise<AlertList> {
    const { state: stored } = await this.#row.read();
    const isCurrent = this.#leadership.isOf(stored) || stored.alerts.every(({ goneAt }) => goneAt !== null);
    const state = isCurrent ? stored : recheckAlerts(stored, await this.#options.facts(stored.alerts));
    return alertListOf(state, this.#webhooks, { now, browsers: BROWSERS.id }, maySeeHost);
  }

  /** @throws AppError when there are too many */
  addSilence(silence: Silence): Promise<void> {
    return this.#change((state) => {
      const silences = state.mutes.filter((each) => !isRepeatOf(each, silence));
      if (silences.length >= SILENCES_MAX)
        throw new AppError("invalid_request", `Limit of ${SILENCES_MAX} silences reached. End one, or use a pattern.`);
      return { ...state, mutes: [...silences, silence] };
    });
  }

  /** @returns the silence that was ended; null when there is none */
  async removeSilence(id: string): Promise<Silence | null> {
    let ended: Silence | null = null;
    await this.#change((state) => {
      ended = state.mutes.find((silence) => silence.id === id) ?? null;
      return ended === null ? null : { ...state, mutes: state.mutes.filter((silence) => silence !== ended) };
    });
    return ended;
  }

  /** Sends a message now, without a second try. @param webhook its id @returns why it was not accepted; null when it was */
  async test(webhook: string, now: number): Promise<string | null> {
    const message: Message = {
      ...{ id: randomUUID(), event: "test", webhook, cause: "no_quorum", since: now, at: now, tries: 1, nextAt: null },
      title: "Test notification",
      text: "Sent from the console by an operator.",
      nextStep: "No action needed.",
      ...{ page: "/alerts", failure: null },
    };
    const failure = await this.#outbox.deliver(message);
    await this.#change((state) => ({
      ...state,
      messages: withNews([...state.messages, { ...message, failure }], [], now),
    }));
    return failure;
  }

  async #look(): Promise<void> {
    const facts = this.#isRetired ? null : await this.#options.facts(this.#latest.alerts);
    if (facts === null || this.#isRetired) return this.#sendPending();
    // A change can be tried several times, and each try must start from the same knowledge.
    const memory = this.#memory;
    await this.#change((state, isStored) => {
      const led = this.#leadership.lead(state, isStored);
      const known = this.#leadership.isOf(state) ? memory : { ...memory, previous: undefined };
      return led === null ? null : this.#advance(led, { ...facts, now: this.#options.wallClock() }, known, isStored);
    });
  }

  async #sendPending(): Promise<void> {
    await this.#change((state, isStored) => this.#leadership.lead(state, isStored));
    // Not awaited, because stopping waits for this evaluation.
    if (this.#latest.messages.every(({ nextAt }) => nextAt === null)) this.stop().catch(this.#options.onFailure);
  }

  #advance(state: AlertState, facts: Facts, memory: Memory, isStored: boolean): AlertState {
    const { now, cluster } = facts;
    const { previous } = memory;
    const stepMs = previous === undefined ? 0 : measureStep(this.#options, previous.clockOffsetMs);
    const before = state.alerts.map((alert) => shiftAlert(alert, stepMs, now));
    // After a step back, locks look younger than they are, which is no sign that they have recovered.
    const seenHere = stepMs < 0 ? new Set<string>() : memory.seenHere;
    const maintenance = maintenanceIn(cluster, state.maintenance);
    const silences = state.mutes.filter(({ until }) => until > now);
    const observed = observeProblems(facts, {
      alerts: before,
      mutes: silences,
      maintenance,
      seenHere,
      overflowing: previous?.overflowing,
    });
    const channels = [...this.#webhooks].map(([id, { causes, afterMs, form }]) => ({
      id,
      causes,
      afterMs,
      resolvesWhileSilenced: form === "alertmanager",
      resendsAlone: form === "alertmanager" && !isStored,
      room: measureRoom(state.messages, id),
      queued: new Set(
        state.messages.flatMap(({ webhook, nextAt, alertId }) => (webhook === id && nextAt !== null ? alertId : [])),
      ),
    }));
    const isSilenced = (alert: StoredAlert): boolean => isAlertSilenced(alert, silences);
    const { alerts, news } = progress(before, observed, { channels: [BROWSERS, ...channels], isSilenced, now });
    const messages = withNews(
      state.messages,
      news.filter(({ channel }) => channel !== BROWSERS.id),
      now,
    );
    const observedIds = new Set(observed.problems.map(({ id }) => id));
    const isOwn = (message: Message): boolean =>
      memory.createdHere.has(message.id) || !state.messages.includes(message);
    this.#memory = {
      seenHere: new Set(alerts.map(({ id }) => id).filter((id) => observedIds.has(id) || seenHere.has(id))),
      createdHere: new Set(messages.filter(isOwn).map(({ id }) => id)),
      previous: {
        clockOffsetMs: readClockOffset(this.#options),
        overflowing: new Set(observed.problems.flatMap(({ overflow }) => overflow?.issues ?? [])),
      },
    };
    return {
      ...state,
      maintenance,
      alerts: alerts.map((alert) => markUnconfirmed(alert, observed, facts)),
      messages,
    };
  }

  /**
   * Without the database, another process's firing message may have been sent and resolved since. It waits, with the later messages about its
   * alert, until the nodes confirm the issue or the consoles have merged their states.
   */
  #selectSendable({ alerts, messages }: AlertState): Message[] {
    if (this.#options.clock.now() >= this.#aloneUntil) return messages;
    const isConfirmed = ({ webhook, alertId = "" }: Message): boolean =>
      listNotices(alerts, webhook)
        .get(alertId)
        ?.members.some((alert) => alert.goneAt === null && !alert.isUnconfirmed) === true;
    const held = messages.filter(
      (message) =>
        message.event === "began" &&
        message.nextAt !== null &&
        !this.#memory.createdHere.has(message.id) &&
        !isConfirmed(message),
    );
    return messages.filter(
      (message) => !held.some(({ webhook, alertId }) => webhook === message.webhook && alertId === message.alertId),
    );
  }

  /**
   * Changes the stored state, and sends what is due in it.
   *
   * @param change null = leave it as it is
   */
  #change(change: Change): Promise<void> {
    return this.#changes.run(() => this.#apply(change));
  }

  async #apply(change: Change): Promise<void> {
    for (let tries = 0; tries < TRIES_MAX; tries += 1) {
      const results = this.#outbox.results();
      const snapshot = await this.#row.read();
      const before = snapshot.state;
      const isStored = snapshot.failure === null;
      this.#latest = before;
      const messages = withResults(before.messages, results, this.#options.wallClock());
      const silences = this.#silenceTimers.selectRunning(before.mutes, this.#options);
      const state = change({ ...before, messages, mutes: silences }, isStored);
      if (!(await this.#row.save(snapshot, state))) continue;
      if (!isStored) this.#aloneUntil = this.#options.clock.now() + MISSED_MAX * EVERY_MS;
      if (state === null) return;
      this.#latest = state;
      this.#outbox.forget(results);
      if (this.#leadership.isOf(state)) this.#outbox.send({ ...state, messages: this.#selectSendable(state) });
      return;
    }
    throw new Error("Cannot save alerts: too many concurrent updates from other consoles.");
  }
}

/** A client that got no response sends the same silence again. Ending one of the two would leave the alerts silenced. */
function isRepeatOf(a: Silence, b: Silence): boolean {
  return (["person", "cause", "node", "until", "reason"] as const).every((field) => a[field] === b[field]);
}
