// An operator who takes each default, and each button or command that is offered, after a random pause.

import { listNextTargets, listTargets } from "@/components/locks/actions/targets";
import type { BulkItem, BulkReport } from "@/lib/web";
import { checkChanges, type Report } from "./check-changes";
import { checkMissedKeys, checkStatements } from "./check-statements";
import { Dice, type Step } from "./history";
import { type Answer, type Exchange, type Item, type Mutant, Requests, type Verb } from "./requests";
import type { Score } from "./score";
import { confirmSearch } from "./search";
import type { World } from "./world";

const ATTEMPTS_MAX = 4;

type Target = Pick<BulkItem, "fingerprint" | "nodes" | "oldKeysOnly">;

export async function operate(
  world: World,
  score: Score,
  { route, lock, seed }: Extract<Step, { kind: "operator" }>,
  mutant?: Mutant,
): Promise<void> {
  const dice = new Dice(seed);
  const isDirect = route === "direct" || (route === "search" && dice.chance(0.25));
  const requests = new Requests(world, dice, isDirect ? "direct" : "console", mutant);
  const verb: Verb = route === "revoke" ? "revoke" : "force-expire";
  const reportOn =
    (name: string): Report =>
    (check, kind, found) => {
      const detail = `${route} at ${world.simulation.now.toFixed(3)}s: ${JSON.stringify(found)}`;
      score.findings.push({ check, kind, history: world.history, lock: name, detail });
    };
  const report = reportOn(lock);
  const sendBulk = async (items: readonly Item[]): Promise<Exchange[]> => {
    const exchanges = await requests.sendBulk(verb, items);
    for (const exchange of exchanges) checkStatements(world, score, reportOn(exchange.lock), exchange);
    return exchanges;
  };
  const send = async (target: Target, more: object): Promise<Exchange> => {
    const { fingerprint, nodes, oldKeysOnly } = target;
    const body = {
      fingerprint,
      reason: `reason ${seed}`,
      ...(nodes && { nodes }),
      ...(oldKeysOnly && { oldKeysOnly }),
      ...more,
    };
    if (route === "bulk") return (await sendBulk([{ lock, body }]))[0] as Exchange;
    const exchange = await requests.send(verb, lock, body);
    checkStatements(world, score, report, exchange);
    return exchange;
  };
  const pause = () => world.pause(dice.chance(0.5) ? dice.between(0.1, 3) : dice.between(3, 20));

  const detail = await requests.readLock(lock);
  checkMissedKeys(world, score, report, detail, isDirect);
  if (route === "search") {
    const names = new Set([lock, dice.pick(world.history.locks).name, dice.pick(world.history.locks).name]);
    const others = await Promise.all([...names].slice(1).map((name) => requests.readLock(name)));
    return confirmSearch([detail, ...others], { world, score, dice, send: sendBulk, pause, reportOn });
  }
  const targets = listTargets(detail, verb);
  const isPage = route === "page" || route === "revoke";
  const chosen = targets.tokens.length > 0 ? dice.pick(targets.tokens) : null;
  const offered = dice.chance(0.5) ? targets.unclear : null;
  let target: Target | null = isPage ? (offered ?? targets.initial ?? chosen) : (detail.holder ?? chosen);
  // The command that `why` prints.
  if (!isPage && route !== "bulk" && detail.missedKeys && dice.chance(0.7))
    target = { fingerprint: detail.missedKeys.fingerprint, oldKeysOnly: true };
  if (dice.chance(0.3)) await pause();
  for (let attempt = 0; target !== null && attempt < ATTEMPTS_MAX; attempt += 1) {
    let last = await send(target, { dryRun: true });
    if (last.answer !== null && last.answer.outcome !== "none") {
      const preview = last;
      const { holdId, expiry, activeHolder, mayBeData } = last.answer;
      const isFinishing = target.oldKeysOnly === true;
      // A script runs the printed command that finishes a force-expire with --yes, and so without a hold ID.
      const isScript = !isPage && isFinishing && dice.chance(0.5);
      const confirm = async (chosen: Target, acceptsActive: boolean): Promise<Exchange> => {
        if (!isScript) await pause();
        const previewed = { holdId, expiry: acceptsActive ? "any" : expiry, ...(mayBeData && { isLock: true }) };
        const action = await send(chosen, { ...(isScript ? {} : previewed), dryRun: false });
        checkChanges({ world, score, report, preview, action, isFinishing, acceptsActive });
        return action;
      };
      last = await confirm(target, !isScript && activeHolder !== undefined && dice.chance(0.7));
      // After such a refusal, the checkbox is one more click.
      const doubt = last.error?.details as Pick<Answer, "activeHolder"> | undefined;
      if (!isScript && doubt?.activeHolder !== undefined && dice.chance(0.5)) last = await confirm(target, true);
    }
    target = chooseNext(target, last, route === "bulk", dice);
    await pause();
  }
}

/** One of the targets that the result offers. Some operators repeat a partial action instead. */
function chooseNext(
  target: Target,
  { verb, lock, answer, error }: Exchange,
  isBulk: boolean,
  dice: Dice,
): Target | null {
  if (answer?.outcome === "partial" && dice.chance(0.25)) return target;
  const outcome = answer === null ? "changed" : answer.outcome === "none" ? "unreachable" : answer.outcome;
  const { unclearNodes } = (error?.details ?? {}) as Pick<BulkReport, "unclearNodes">;
  const item = { ...target, id: lock, resource: lock };
  const { finish, retry, unclear } = listNextTargets(verb, [
    { item, outcome, answer, unclearNodes, takenAt: 0, reason: null },
  ]);
  // After a refusal, the dialog offers *Preview again*.
  const offers = [...finish, ...retry, ...(unclear && !isBulk ? [unclear] : []), ...(answer === null ? [target] : [])];
  return offers.length === 0 ? null : dice.pick(offers);
}
