import { sql } from "kysely";
import { expect, onTestFinished, test } from "vitest";
import { addEntries, Store } from "@/lib/database";
import { trimStore } from "@/lib/history";
import { DAY_MS, entry, filePlace, NOW, OWNER } from "../../support/servers/both-stores";

test("eight clusters that trim a file slightly over its limit at once delete only a tenth of the audit log", async () => {
  const store = await Store.open(filePlace(), OWNER);
  onTestFinished(() => store.close());
  const clusters = Array.from({ length: 8 }, (_, index) => store.forCluster(`cluster-${index}`));
  for (const { owner } of clusters) {
    const entries = Array.from({ length: 100 }, (_, at) => ({ ...entry(`${owner.cluster} ${at}`), at }));
    await store.write((transaction) => addEntries(transaction, entries, owner));
  }
  const size = sql<{ bytes: number }>`
    SELECT page_count * page_size AS bytes FROM pragma_page_count(), pragma_page_size()`;
  const maxBytes = Number((await size.execute(store.database)).rows[0]?.bytes) / 1.07;

  await Promise.all(clusters.map((each) => trimStore(each, NOW, { retentionMs: DAY_MS, maxBytes })));
  const kept = await store.database.selectFrom("actions").select("seq").where("person", "=", "ann").execute();
  expect(kept.length).toBe(720);
});

test("closing a file stores the write that is under way, and does not blame the disk for the next", async () => {
  const place = filePlace();
  const store = await Store.open(place, OWNER);
  let stored = 0;
  const keepWriting = async (): Promise<never> => {
    for (; ; stored += 1) await store.write((transaction) => addEntries(transaction, [entry(`${stored}`)], OWNER));
  };
  const failure = keepWriting().catch(String);
  await store.close();
  expect(await failure).toBe("WriteFailure: The database has been closed.");

  const reopened = await Store.open(place, OWNER);
  onTestFinished(() => reopened.close());
  expect(await reopened.database.selectFrom("actions").select("id").execute()).toEqual([{ id: "0" }]);
});
