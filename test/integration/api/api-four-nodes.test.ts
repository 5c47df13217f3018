import { expect, test } from "vitest";
import { apiConsole } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

const { acquire, cluster, list, setByHand } = apiConsole(4);

test("an even membership needs three of four, and an even split is refused after a few attempts", async () => {
  expect(await cluster()).toMatchObject({ n: 4, quorum: 3, canLose: 1 });
  await setByHand("split", "ab", "a".repeat(32));
  await setByHand("split", "cd", "b".repeat(32));
  const answer = await acquire("split");
  expect(answer).toMatchObject({ outcome: "not_acquired", attempts: 5 });
  await settled();
  expect((await list()).locks[0]?.verdict).toBe("split");
});
