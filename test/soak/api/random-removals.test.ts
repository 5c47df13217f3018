// Random histories of applications, cut links and operators, against real servers and the console's HTTP API.
// Every lock has its own history, and all share the faults. The seed fixes the choices, but not the timing.
//
// The applications keep a ledger on each node with the hold that wrote each key, and they remove an entry with its key.
// No key expires during the test, so an entry without a key shows that the console deleted it. No two holds have the
// same end and every key has a TTL, so none of the documented exceptions applies.

// biome-ignore lint/style/noRestrictedImports: random pauses are part of the histories
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { type ForceExpireAnswer, forceExpireAnswerSchema } from "@/lib/api/actions";
import { listStatements, lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { fingerprintOf } from "@/lib/engine/redis";
import { callApi, dataOf, errorOf } from "../../support/console/api";
import { startConsoleForTest } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { Dice } from "../../support/scorecard/removals/history";
import { SEED } from "../../support/seed";
import { type LinkedNodes, startLinkedNodes } from "../../support/servers/linked-nodes";

const RUN_MS = 35_000;
const LOCKS = 12;
const TTL_MS = 600_000;
/** Each acquire and renewal of a lock gets an end that is this much later than the last one. */
const END_STEP_MS = 5000;

/** KEYS: the lock, its ledger. ARGV: value, hold, TTL. Like most libraries, a renewal and a release compare the value. */
const SCRIPTS = {
  acquire:
    "if redis.call('set', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[3]) then redis.call('hset', KEYS[2], 'hold', ARGV[2])",
  // It also extends an earlier hold's key with this value, which then belongs to this hold.
  renew:
    "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('pexpire', KEYS[1], ARGV[3]) redis.call('hset', KEYS[2], 'hold', ARGV[2])",
  release: "if redis.call('get', KEYS[1]) == ARGV[1] then redis.call('del', KEYS[1], KEYS[2])",
};
const READ_LEDGER = "return {redis.call('hget', KEYS[2], 'hold') or '0', redis.call('exists', KEYS[1])}";

interface Key {
  readonly node: string;
  /** Holds are numbered from 1, in the order of their acquires. */
  readonly hold: number;
  readonly exists: boolean;
}

interface Target {
  readonly fingerprint: string;
  readonly oldKeysOnly?: true;
  readonly nodes?: readonly string[];
}

type Counts = Record<"confirmations" | "refusals" | "deletions" | "finishes" | "successors", number>;

/** One lock. Its application and its operator take turns, so the truth is known at each request. */
class History {
  readonly #log: string[] = [];
  #holder: { readonly hold: number; readonly value: string; readonly isAlive: boolean } | null = null;
  #holds = 0;
  #writes = 0;
  /** For each force-expire that deleted a key, the number of holds that had begun at its preview. */
  readonly #forceExpires: number[] = [];

  constructor(
    readonly nodes: LinkedNodes,
    readonly name: string,
    readonly isConstant: boolean,
    readonly dice: Dice,
    readonly counts: Counts,
  ) {}

  async play(isOver: () => boolean): Promise<void> {
    while (!isOver()) {
      await this.#runApplication();
      const lock = await dataOf(callApi(`locks/${resourceIdOf(this.name)}`), lockDetailSchema);
      const { missedKeys, unclearKeys, nodes } = lock;
      const offers: Target[] = nodes.flatMap(({ fingerprint }) => (fingerprint === null ? [] : { fingerprint }));
      if (unclearKeys) offers.push({ fingerprint: unclearKeys.fingerprint, nodes: unclearKeys.nodes });
      let target = offers.length > 0 ? this.dice.pick(offers) : null;
      if (missedKeys && this.dice.chance(0.8)) target = { fingerprint: missedKeys.fingerprint, oldKeysOnly: true };
      while (target !== null && !isOver()) {
        const answer = await this.#operate(target);
        const isUnfinished = answer?.outcome === "partial" || (answer === null && target.oldKeysOnly);
        target = isUnfinished && this.dice.chance(0.7) ? { fingerprint: target.fingerprint, oldKeysOnly: true } : null;
        await this.#runApplication();
      }
    }
  }

  /** After a pause, a live holder may renew or release. Then a waiter tries to acquire. */
  async #runApplication(): Promise<void> {
    await sleep(this.dice.between(0, 600));
    const holder = this.#holder;
    if (holder?.isAlive && this.dice.chance(0.6)) {
      const step = this.dice.pick(["renew", "release"] as const);
      await this.#write(step, this.nodes.names, holder);
      if (step === "release") this.#holder = null;
    }
    await this.#acquire();
  }

  async #acquire(): Promise<void> {
    const taken = (await this.#readKeys()).map(({ node }) => node);
    const free = [...this.nodes.names].filter((node) => !taken.includes(node));
    if (free.length < quorumOf(this.nodes.names.length)) return;
    this.#holds += 1;
    const value = this.isConstant ? "locked" : [1, 2, 3, 4].map((part) => this.#createDigits(part)).join("");
    this.#holder = { hold: this.#holds, value, isAlive: this.dice.chance(0.5) };
    await this.#write("acquire", free.join(""), this.#holder);
  }

  #createDigits(part: number): string {
    return fingerprintOf(`${this.name} ${this.#holds} ${part}`);
  }

  async #write(step: keyof typeof SCRIPTS, names: string, { hold, value }: { hold: number; value: string }) {
    this.#writes += 1;
    this.#note(`hold ${hold}: ${step} on ${names}`);
    const args = [this.name, `ledger:${this.name}`, value, hold, TTL_MS + this.#writes * END_STEP_MS];
    await this.nodes.on(names, (client) => client.eval(`${SCRIPTS[step]} end`, 2, ...args));
  }

  async #readKeys(): Promise<Key[]> {
    const keys = await this.nodes.on(this.nodes.names, async (client, node) => {
      const [hold, exists] = (await client.eval(READ_LEDGER, 2, this.name, `ledger:${this.name}`)) as [string, number];
      return { node, hold: Number(hold), exists: exists === 1 };
    });
    return keys.filter(({ hold }) => hold > 0);
  }

  /** @returns null if the request was refused */
  async #send(body: object): Promise<ForceExpireAnswer | null> {
    const path = `locks/${resourceIdOf(this.name)}/force-expire`;
    const response = await callApi(path, { method: "POST", body: { ...body, reason: `step ${this.#log.length}` } });
    const answer = response.ok ? await dataOf(response, forceExpireAnswerSchema) : null;
    const error = response.ok ? null : await errorOf(response);
    const results = answer?.nodes.map(({ node, result }) => `${node} ${result}`);
    this.#note(`${JSON.stringify(body)}: ${error?.message ?? results}`);
    if (error !== null) expect(error.code, this.#log.join("\n")).toMatch(/^(lock_changed|quorum_unreachable)$/);
    return answer;
  }

  /** Previews and confirms, and compares the deleted keys with the truth. */
  async #operate(target: Target): Promise<ForceExpireAnswer | null> {
    const previewed = await this.#readKeys();
    const holdsAtPreview = this.#holds;
    const preview = await this.#send({ ...target, dryRun: true });
    if (preview?.situation === undefined || preview.outcome === "none") return null;
    const shown = previewed.filter(({ node }) =>
      preview.nodes.some((it) => it.node === node && it.result === "deleted"),
    );
    const isWarned = listStatements(preview.situation).some(({ kind }) => kind === "successor");
    if (this.dice.chance(0.7)) await this.#runApplication();

    // A script runs the printed command that finishes a force-expire without a hold ID.
    const isScript = target.oldKeysOnly && this.dice.chance(0.3);
    const answer = await this.#send(isScript ? target : { ...target, holdId: preview.holdId });
    const deleted = (await this.#readKeys()).filter(({ exists }) => !exists);
    const lastForcedHold = this.#forceExpires.at(-1);
    const successors = deleted.filter(({ hold }) => hold > (lastForcedHold ?? Number.POSITIVE_INFINITY));
    const unshown = deleted.filter(({ hold }) => !isScript && !shown.some((key) => key.hold === hold));
    const story = `${this.name}\n${this.#log.slice(-25).join("\n")}\n`;
    expect.soft(unshown, `${story}keys outside the previewed hold`).toEqual([]);
    if (target.oldKeysOnly) {
      const later = deleted.filter(({ hold }) => hold > (lastForcedHold ?? 0));
      expect.soft(later, `${story}a later hold's keys as old keys`).toEqual([]);
    } else if (!isWarned) expect.soft(successors, `${story}a successor's keys without a warning`).toEqual([]);

    this.counts.confirmations += 1;
    if (answer === null) this.counts.refusals += 1;
    if (deleted.length === 0) return answer;
    this.counts[target.oldKeysOnly ? "finishes" : "deletions"] += 1;
    if (successors.length > 0) this.counts.successors += 1;
    if (!target.oldKeysOnly) this.#forceExpires.push(holdsAtPreview);
    await this.nodes.on(deleted.map(({ node }) => node).join(""), (client) => client.del(`ledger:${this.name}`));
    await this.#acquire();
    return answer;
  }

  #note(event: string): void {
    this.#log.push(`${Math.round(performance.now())} ms: ${event}`);
  }
}

/** Cuts the console off from some nodes, at times from a quorum, and lets them return. */
async function cutLinks(nodes: LinkedNodes, dice: Dice, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    await sleep(dice.between(1500, 3500));
    const names = [dice.pick([...nodes.names]), ...[...nodes.names].filter(() => dice.chance(0.2))].join("");
    nodes.cut(names);
    await sleep(dice.between(300, 2000));
    await nodes.restore(names);
  }
}

test.each([3, 5])("on %i nodes, removals delete only the previewed hold, and warn of a successor", async (count) => {
  const nodes = await startLinkedNodes(count);
  onTestFinished(() => nodes.stop());
  await startConsoleForTest((env) => Object.assign(env, { REDLOCK_NODES: nodes.setting }));
  await settled();

  const seed = SEED + count * 100;
  const counts: Counts = { confirmations: 0, refusals: 0, deletions: 0, finishes: 0, successors: 0 };
  const endsAt = performance.now() + RUN_MS;
  const isOver = () => performance.now() > endsAt;
  const histories = Array.from({ length: LOCKS }, (_, index) => {
    const isConstant = index % 3 > 0;
    return new History(nodes, `lock:job:${seed + index}`, isConstant, new Dice(seed + index), counts);
  });
  await Promise.all([cutLinks(nodes, new Dice(seed + LOCKS), isOver), ...histories.map((each) => each.play(isOver))]);

  for (const [name, total] of Object.entries(counts)) expect(total, name).toBeGreaterThan(0);
});
