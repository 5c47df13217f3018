import { beforeEach, expect, test } from "vitest";
import { Operator } from "../../support/advice-safety/operator";
import { startScenario } from "../../support/advice-safety/scenario";
import { bundleWorker, hasLeft } from "../../support/advice-safety/workers";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";

const ROUNDS_AFTER_HEALING = 6;

const api = apiConsole(5, {}, PATIENT_MS);
beforeEach(api.ownConsole);
const program = bundleWorker();

test.each([2, 3, 4, 5])("following all advice unblocks waiters and does no harm (seed %i)", async (seed) => {
  const { resources, addDeadlock, addDisconnected, operate, isServed, heal, findHarm } = await startScenario(
    api,
    program,
    seed,
  );
  const operator = new Operator(api);
  const [deadlocked, disconnected] = await Promise.all([addDeadlock(2 + (seed % 2)), addDisconnected()]);
  const { hung, cooperative, ignoring, killed, abandoned } = resources;
  await operate(
    operator,
    () =>
      [hung, cooperative, ignoring, killed, abandoned].flat().every(isServed) &&
      deadlocked.every(hasLeft) &&
      operator.declined.has(`force_expire ${disconnected}`),
  );
  heal();
  let rounds = 0;
  await operate(operator, () => ++rounds === ROUNDS_AFTER_HEALING);

  expect(await findHarm()).toEqual({ overlaps: [], changedKeys: [] });
  expect([...operator.performed]).toEqual(
    expect.arrayContaining([
      ...[...cooperative, ...ignoring].map((resource) => `request_release ${resource}`),
      ...[...hung, ...ignoring].map((resource) => `revoke ${resource}`),
      ...abandoned.map((resource) => `force_expire ${resource}`),
    ]),
  );
});
