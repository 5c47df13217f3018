import { randomUUID } from "node:crypto";
import { STEP_MS_MIN } from "./clock";
import { joinEndings, prependEnding } from "./ending";
import { FORMS, type Frame, type Receiver } from "./forms";
import { appendHosts, listNames } from "./lock-rules";
import { withMissed } from "./missed";
import { listNotices } from "./notices";
import { type Failure, type PostOptions, post, type Reply } from "./post";
import type { News } from "./progress";
import type { AlertState, Message, StoredAlert } from "./state";
import type { Webhook } from "./webhook";

/** Delays before the first retries, and before each later one. */
const FIRST_RETRIES_MS = [5000, 15_000];
const RETRY_MS = 60_000;
/** After this many attempts a message counts as failed. It is still retried, unless its alert has ended. */
const TRIES_UNTIL_FAILED = 20;
/** The end of an alert, or a summary, is retried for about a day. */
const TRIES_MAX = 1440;
/** A request that takes longer no longer holds back messages about other alerts. */
const SLOW_MS = 1000;
/** Alertmanager resolves an alert that is not sent again within its `resolve_timeout`. */
const RESEND_MS = 30_000;
/** Pending messages per webhook. Further ones about locks wait as alerts; those about nodes and overlaps are few, and always queued. */
const WAITING_MAX = 100;
/** Delivered and failed messages that are kept. */
const DONE_MAX = 20;

/** By message ID; null = delivered. */
type Results = ReadonlyMap<string, Failure | null>;

export interface OutboxOptions extends PostOptions {
  readonly frame: Frame;
  /** Removes what no receiver may get, such as session IDs. Stored alerts keep it, for operators. */
  readonly mask: (message: Message) => Message;
  /** Re-sends to Alertmanager are not stored as messages, so their failures are reported here. */
  readonly onResendFailure?: (webhook: string, reason: string) => void;
}

interface Attempt {
  readonly webhook: string;
  /** Monotonic milliseconds. */
  readonly startedAt: number;
  readonly done: Promise<void>;
}

/** Sends messages. Those about one alert reach a webhook in order, so that "resolved" never arrives before "firing". */
export class Outbox {
  readonly #webhooks: ReadonlyMap<string, Webhook>;
  readonly #options: OutboxOptions;
  readonly #onSent: () => void;
  /** By message ID, or by webhook ID for a re-send. */
  readonly #sending = new Map<string, Attempt>();
  readonly #results = new Map<string, Failure | null>();
  /** By webhook: the end of its Retry-After, in monotonic milliseconds. */
  readonly #pausedUntil = new Map<string, number>();
  /** By webhook, in monotonic milliseconds. */
  readonly #resendAt = new Map<string, number>();
  /** By Alertmanager webhook: its clock minus the monotonic one. */
  readonly #clockOffsets = new Map<string, number>();
  #failures = 0;
  #isStopped = false;

  /** @param onSent called when a request has ended */
  constructor(webhooks: ReadonlyMap<string, Webhook>, options: OutboxOptions, onSent: () => void) {
    this.#webhooks = webhooks;
    this.#options = options;
    this.#onSent = onSent;
  }

  /** Deliveries of this process that have failed, see `hasFailed`. */
  get failures(): number {
    return this.#failures;
  }

  /** Results that are not stored yet. */
  results(): Results {
    return new Map(this.#results);
  }

  /** @param results that were stored */
  forget(results: Results): void {
    for (const id of results.keys()) this.#results.delete(id);
  }

  /** Sends what is due. */
  send({ messages, alerts }: Pick<AlertState, "messages" | "alerts">): void {
    if (this.#isStopped) return;
    const pending = messages.filter(({ nextAt }) => nextAt !== null);
    for (const message of pending) {
      const { id, webhook } = message;
      if (!isDue(message, this.#options.wallClock()) || this.#sending.has(id) || this.#results.has(id)) continue;
      if (!this.#isReady(webhook) || pending.find((other) => isSameSequence(other, message)) !== message) continue;
      this.#start(id, webhook, async () => {
        const failure = await this.#postMessage(message);
        const tries = message.tries + 1;
        const isFailing = failure?.kind === "permanent" ? tries <= TRIES_UNTIL_FAILED : tries === TRIES_UNTIL_FAILED;
        if (failure !== null && isFailing) this.#failures += 1;
        this.#results.set(id, failure);
      });
    }
    for (const [id, webhook] of this.#webhooks) if (webhook.form === "alertmanager") this.#resend(id, webhook, alerts);
  }

  /** Sends one message now, without a retry. @returns why it was not accepted; null when it was */
  async deliver(message: Message): Promise<string | null> {
    const failure = await this.#postMessage(message);
    if (failure !== null) this.#failures += 1;
    return failure?.reason ?? null;
  }

  /** Resolves when nothing is being sent any more. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([...this.#sending.values()].map(({ done }) => done));
  }

  #resend(id: string, webhook: Webhook, alerts: readonly StoredAlert[]): void {
    if (this.#options.clock.now() < (this.#resendAt.get(id) ?? 0) || !this.#isReady(id)) return;
    this.#resendAt.set(id, this.#options.clock.now() + RESEND_MS);
    // An issue that is gone is not re-sent while its resolved message waits: another console may have sent one already.
    const firing = [...listNotices(alerts, id).values()]
      .filter(({ members }) => members.some(({ goneAt }) => goneAt === null))
      .map((alert) => createMessage({ channel: id, event: "began", alert, order: 0 }, this.#options.wallClock()));
    if (firing.length === 0) return;
    this.#start(id, id, async () => {
      const failure = await this.#post(id, webhook, (receiver) =>
        firing.flatMap((message) => FORMS.alertmanager(this.#options.mask(message), this.#options.frame, receiver)),
      );
      if (failure === null) return;
      this.#failures += 1;
      this.#options.onResendFailure?.(webhook.name, failure.reason);
    });
  }

  #isReady(id: string): boolean {
    // A re-send that arrived after a resolved message would fire the alert again.
    if (this.#sending.has(id) || this.#options.clock.now() < (this.#pausedUntil.get(id) ?? 0)) return false;
    return [...this.#sending.values()].every(
      ({ webhook, startedAt }) => webhook !== id || this.#options.clock.now() - startedAt >= SLOW_MS,
    );
  }

  #start(key: string, webhook: string, request: () => Promise<void>): void {
    const done = request().then(() => {
      this.#sending.delete(key);
      this.#onSent();
    });
    this.#sending.set(key, { webhook, startedAt: this.#options.clock.now(), done });
  }

  async #postMessage(message: Message): Promise<Failure | null> {
    const webhook = this.#webhooks.get(message.webhook);
    // Another console may still have it.
    const kind = message.tries + 1 < TRIES_UNTIL_FAILED ? "temporary" : "permanent";
    if (webhook === undefined) return { kind, reason: "The webhook is no longer in REDLOCK_ALERTS." };
    return this.#post(message.webhook, webhook, (receiver) =>
      FORMS[webhook.form](this.#options.mask(message), this.#options.frame, receiver),
    );
  }

  async #post(id: string, webhook: Webhook, render: (receiver: Receiver) => object): Promise<Failure | null> {
    const send = (now: number): Promise<Reply> => post(webhook, render({ labels: webhook.labels, now }), this.#options);
    const assumedAt = this.#estimateTime(id);
    const startedAt = this.#options.clock.now();
    let reply = await send(assumedAt);
    if (webhook.form === "alertmanager" && !Number.isNaN(reply.receivedAt)) {
      this.#clockOffsets.set(id, reply.receivedAt - this.#options.clock.now());
      const isWrong = Math.abs(reply.receivedAt - assumedAt) >= STEP_MS_MIN + (this.#options.clock.now() - startedAt);
      // Alertmanager takes a repeat as an update of the same alert.
      if (isWrong && reply.failure?.kind !== "throttled") reply = await send(this.#estimateTime(id));
    }
    const { failure } = reply;
    if (failure?.kind === "throttled") this.#pausedUntil.set(id, this.#options.clock.now() + failure.waitMs);
    return failure;
  }

  /** The time on a webhook's clock. A Date header has whole seconds, so ours is used unless it is clearly different. */
  #estimateTime(id: string): number {
    const theirs = Math.round(this.#options.clock.now() + (this.#clockOffsets.get(id) ?? Number.NaN));
    return Math.abs(theirs - this.#options.wallClock()) >= STEP_MS_MIN ? theirs : this.#options.wallClock();
  }
}

/** An attempt in the future means that the clock has stepped back. Waiting for that time would hold back the message. */
function isDue({ at, triedAt = at, nextAt }: Message, now: number): boolean {
  return (nextAt ?? 0) <= now || triedAt > now;
}

/** Number of further messages about locks that a webhook's queue can take. */
export function measureRoom(messages: readonly Message[], id: string): number {
  return WAITING_MAX - messages.filter(({ webhook, nextAt }) => webhook === id && nextAt !== null).length;
}

/** Messages stored by earlier versions have no `alertId`, and are ordered by cause. */
function isSameSequence(a: Message, b: Message): boolean {
  if (a.webhook !== b.webhook) return false;
  return a.alertId === undefined || b.alertId === undefined ? a.cause === b.cause : a.alertId === b.alertId;
}

/** @returns the time of the next attempt; null when there is none */
function scheduleRetry({ tries, event }: Message, failure: Failure, now: number): number | null {
  if (failure.kind === "permanent" || (event !== "began" && tries >= TRIES_MAX)) return null;
  return now + (failure.kind === "throttled" ? failure.waitMs : (FIRST_RETRIES_MS[tries] ?? RETRY_MS));
}

/** Whether a message was given up, or has not been accepted for a long time. */
export function hasFailed({ nextAt, failure, tries }: Message): boolean {
  return failure !== null && (nextAt === null || tries >= TRIES_UNTIL_FAILED);
}

/** The stored messages with what became of them. One that has failed joins the webhook's summary if its alert has ended. */
export function withResults(messages: readonly Message[], results: Results, now: number): Message[] {
  let after = messages.map((message) => {
    const failure = results.get(message.id);
    if (failure === undefined || message.nextAt === null) return message;
    const nextAt = failure === null ? null : scheduleRetry(message, failure, now);
    return { ...message, tries: message.tries + 1, triedAt: now, failure: failure?.reason ?? null, nextAt };
  });
  // Only right after an attempt, when it is known not to be on its way.
  const failed = after.filter(
    (each) => results.has(each.id) && each.event === "began" && each.nextAt !== null && hasFailed(each),
  );
  for (const message of failed) {
    const sequence = after.filter((other) => other.nextAt !== null && isSameSequence(other, message));
    const endIndex = sequence.findIndex(({ event }) => event === "ended");
    if (endIndex < 0) continue;
    // The receiver of an update knows that the alert fired, so it still needs the end.
    const dropped = sequence.slice(0, message.isUpdate ? endIndex : endIndex + 1);
    after = after.map((each) => (dropped.includes(each) ? { ...each, nextAt: null, failure: message.failure } : each));
    after = withMissed(
      after,
      dropped.filter(({ event }) => event === "began"),
      now,
    );
  }
  return after;
}

/** The stored messages and new ones. */
export function withNews(messages: readonly Message[], news: readonly News[], now: number): Message[] {
  const waiting = messages.filter(({ nextAt }) => nextAt !== null);
  const done = messages.filter(({ nextAt }) => nextAt === null);
  let all = [...done.slice(-DONE_MAX), ...waiting];
  for (const message of news.map((each) => createMessage(each, now)))
    all = message.event === "missed" ? withMissed(all, [message], now) : [...all, message];
  return all;
}

function createMessage(news: News, now: number): Message {
  const { channel, event, alert, order, endReason, successor, isUpdate } = news;
  const { id: alertId, cause, title, nextStep, operatorStep, runbookUrl, page, since, members } = alert;
  const ending = event === "ended" && endReason === undefined ? joinEndings(members) : undefined;
  const locks = members.flatMap((member) => member.locks);
  const gained = news.gained?.length ? `New since the last message: ${listNames(news.gained)}.` : undefined;
  const text = endReason ?? [prependEnding(appendHosts(alert.text, locks), ending), gained ?? []].flat().join(" ");
  const facts = {
    alertId,
    cause,
    title,
    text,
    nextStep: operatorStep ?? nextStep,
    runbookUrl,
    page,
    endReason,
    ending,
    successor,
    isUpdate,
    revision: alert.revision,
    gained,
    since: Math.min(since, now),
  };
  return { ...facts, id: randomUUID(), event, webhook: channel, at: now, order, tries: 0, nextAt: now, failure: null };
}
