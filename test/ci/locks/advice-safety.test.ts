import { expect, test } from "vitest";
import { Operator } from "../../support/advice-safety/operator";
import { startScenario } from "../../support/advice-safety/scenario";
import { adviseFromTtl } from "../../support/advice-safety/ttl-advice";
import { bundleWorker } from "../../support/advice-safety/workers";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";

const api = apiConsole(3, {}, PATIENT_MS);
const program = bundleWorker();

test("following all advice does no harm, while advice guessed from TTLs gives two holders and deletes data", async () => {
  const { resources, operate, isServed, findHarm } = await startScenario(api, program, 1);
  const operator = new Operator(api);
  // A split is a lost lock if the console saw it with a quorum.
  const isLost = (resource: string) => operator.lastSeen.get(resource)?.includes("[lost");
  await operate(
    operator,
    () =>
      [...resources.abandoned, ...resources.cooperative].every(isServed) &&
      resources.hung.every((resource) => operator.performed.has(`revoke ${resource}`)) &&
      resources.busy.every((resource) => operator.declined.has(`revoke ${resource}`)) &&
      resources.reliedOn.every((resource) => operator.declined.has(`force_expire ${resource}`) || isLost(resource)),
  );
  expect(await findHarm()).toEqual({ overlaps: [], changedKeys: [] });

  await operate(new Operator(api, adviseFromTtl), () => resources.long.every(isServed));
  expect(await findHarm()).toEqual({
    overlaps: expect.arrayContaining([...resources.long]),
    changedKeys: expect.arrayContaining(["user:sherlock:apikey", "account_locked:bob"]),
  });
});
