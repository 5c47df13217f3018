import { expect, test } from "vitest";
import { apiConsole } from "../../support/console/api-console";
import { until } from "../../support/until";

process.env.REDLOCK_READ_ONLY = "1";
const rig = apiConsole(3);

test("a read-only console writes nothing at all on the masters, not even to learn what it may", async () => {
  const { client } = rig.server("a");
  await rig.setByHand("r");
  await client.config("RESETSTAT");
  // A new connection is introduced to the server as the first one was.
  await client.call("CLIENT", "KILL", "TYPE", "normal", "SKIPME", "yes");
  const used = async () =>
    [...(await client.info("commandstats")).matchAll(/^cmdstat_([^:|]+)/gm)].map(([, name = ""]) => name);
  await until(async () => (await used()).includes("info"), "the server to be introduced");
  await until(async () => (await rig.detail("r")).verdict === "held", "the lock to be seen");
  const writes = [...((await client.call("ACL", "CAT", "write")) as string[]), "publish"];
  expect((await used()).filter((name) => writes.includes(name))).toEqual([]);
  expect((await rig.cluster()).nodes.map(({ condition }) => condition)).toEqual(["admitted", "admitted", "admitted"]);
});
