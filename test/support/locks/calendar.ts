import TinyQueue from "tinyqueue";
import { type HoldRecord, learnedSchema, type Rule, type Severity } from "@/lib/contract";
import { monotonicMs, nodeId } from "@/lib/engine/core";
import { decodeHold, encodeHold } from "@/lib/history/holds/hold-rows";
import { LockRules } from "@/lib/locks";
import { advise } from "@/lib/locks/diagnose/assess/advice";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import type { ViewContext } from "@/lib/locks/observe/context";
import type { NodeKeyState } from "@/lib/locks/observe/mirror/key-state";
import type { Recognition } from "@/lib/masters/layouts";

export const MINUTE = 60;
export const HOUR = 3600;
export const DAY = 86_400;

interface RunOptions extends Pick<Recognition, "usage" | "refusal"> {
  readonly ttl?: number;
  /** Seconds from the start. */
  readonly renewals?: readonly number[];
}

/** The age at which a hold first had each severity, and the advice then. */
export type Run = Partial<Record<Severity, number>> & { advice?: string };

/** Plays weeks of holds on one server through the real record and assessment. It skips the time between events, so it has no loop. Times are seconds. */
export class Calendar {
  readonly #rules = new LockRules();
  readonly #events = new TinyQueue<{ at: number; run(): void }>([], (a, b) => a.at - b.at);
  readonly #held = new Map<string, { at: number; run: Run; key: NodeKeyState["key"] }>();
  readonly #stored = new Map<string, HoldRecord>();
  #store = this.#createStore();
  #now = 0;
  #tokens = 0;

  /** A hold, unless the lock is taken at that time. It expires if it lasts exactly until the end of its TTL. */
  hold(resource: string, at: number, seconds: number, { ttl, renewals = [], ...layout }: RunOptions = {}): Run {
    const run: Run = {};
    const fingerprint = `token-${this.#tokens++}`;
    const recognition = {
      id: "test",
      label: "test",
      confidence: "certain",
      holderLabel: null,
      locksOn: "one_server",
      ...layout,
    } as const;
    const write = (): void => {
      const { now } = this.#context();
      const times = {
        remainingMs: ttl === undefined ? null : 1000 * ttl,
        sentAt: now,
        receivedAt: now,
        isFound: false,
      };
      this.#held.set(resource, {
        at,
        run,
        key: { type: "string", fingerprint, recognition, valueKind: "token", ...times },
      });
      this.#read(resource, true);
    };
    this.at(at, () => {
      if (this.#held.has(resource)) return;
      write();
      for (const after of renewals) this.at(at + after, write);
      this.at(at + seconds, () => {
        this.#held.delete(resource);
        this.#read(resource, true);
        this.at(this.#now + 4, () => undefined);
      });
    });
    return run;
  }

  at(at: number, run: () => void): void {
    this.#events.push({ at, run });
  }

  saveRule(pattern: string, settings: Partial<Rule>): void {
    const rule = {
      id: pattern,
      pattern,
      kind: "locks",
      expectedHoldMs: null,
      runbookUrl: null,
      author: "ann",
    } as const;
    this.#rules.replace([{ ...rule, time: 1000 * this.#now, ...settings }]);
  }

  /** Continues only from what a console stores. */
  restart(): void {
    const { now } = this.#context();
    const { holds } = this.#store;
    holds.settle(now, true);
    for (const { hold } of holds.ledger.take(now, 0, true).stored)
      this.#stored.set(`${hold.startedAt} ${hold.resource}`, decodeHold(encodeHold(hold)));
    const text = JSON.stringify({
      at: now,
      expectations: holds.baselines.expectations.take(0),
      families: holds.families.listConfirmed(),
    });
    const learned = learnedSchema.parse(JSON.parse(text));
    this.#store = this.#createStore();
    this.#store.holds.families.add(learned.families);
    this.#store.holds.baselines.expectations.restore(learned.expectations, 0);
    this.#store.holds.restore(
      [...this.#stored.values()].sort((a, b) => a.startedAt - b.startedAt),
      now,
      now,
    );
    for (const resource of this.#held.keys()) this.#read(resource);
  }

  play(until: number): void {
    while (this.#now < until) {
      const dueAt = Math.min(...[...this.#store.rows.all.values()].map(({ nextChangeAt }) => nextChangeAt / 1000));
      this.#now = Math.min(until, this.#events.peek()?.at ?? until, Math.max(this.#now + 0.25, dueAt));
      while ((this.#events.peek()?.at ?? Number.POSITIVE_INFINITY) <= this.#now) this.#events.pop()?.run();
      for (const resource of this.#store.takeDue(1000 * this.#now)) this.#read(resource);
    }
  }

  /** The issues of free locks at this time. */
  listIssuesAt(at: number): string[] {
    this.play(at);
    this.#store.freeLocks.assessAll(["a"], this.#context());
    return [...this.#store.rows.groups.select(({ isKeyless }) => isKeyless)].map(
      ({ severity, status }) => `${severity} ${status}`,
    );
  }

  #read(resource: string, isChanged = false): void {
    const context = this.#context();
    const held = this.#held.get(resource);
    const node = nodeId("a");
    const before = this.#store.statesOf(resource)[0]?.key;
    const changes = isChanged
      ? [
          {
            node,
            knownUntil: Number.NEGATIVE_INFINITY,
            changedAt: context.now,
            writtenAt: context.now,
            readAt: before?.receivedAt ?? 0,
            fingerprint: before?.fingerprint ?? null,
          },
        ]
      : [];
    this.#store.judge(
      resource,
      [{ node, key: held?.key ?? null, silent: null, roundTripMs: 1 }],
      context,
      { kind: "none" },
      changes,
    );
    const severity = this.#store.rows.all.get(resource)?.severity;
    if (!severity || held === undefined) return;
    held.run[severity] ??= Math.round(this.#now - held.at);
    const { facts, assessment } = this.#store.inspector.inspect(resource, context);
    held.run.advice = advise(facts, assessment).reason;
  }

  #context(): ViewContext {
    const now = monotonicMs(Math.round(1000 * this.#now));
    return { now, readAt: now, votingNodes: 1, isQuarantined: () => false, readUntil: () => now };
  }

  #createStore(): LockStore {
    return new LockStore({ listsEverything: false, isShared: true, maxTtlMs: null, rules: this.#rules });
  }
}
