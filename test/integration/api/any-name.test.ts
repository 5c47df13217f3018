import { expect, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { dataOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT } from "../../support/console/api-console";
import { confirmRemoval } from "../../support/console/confirmed";
import { settled } from "../../support/console/settled";

const real = apiConsole(3);

test("a lock of any name is forced through the id of the list, and `bulk` by its plain name, although a route has it", async () => {
  const names = ["bulk", "force-expire", ".", "..", "%2F", "a/b", "~x", "//", " ", "a.rsc"];
  for (const name of names) await real.setByHand(name);
  await settled();
  expect((await real.list()).total).toBe(names.length);
  const listed = (await real.list()).locks;
  for (const { id, resource } of [...listed, { id: "bulk", resource: "bulk" }]) {
    await real.setByHand(resource);
    const body = { fingerprint: FINGERPRINT, reason: "its client is gone" };
    await dataOf(confirmRemoval(`locks/${id}/force-expire`, body), forceExpireAnswerSchema);
    expect([resource, await real.holders(resource)]).toEqual([resource, [null, null, null]]);
  }
});
