import { expect, onTestFinished, test, vi } from "vitest";
import { createHold } from "@/lib/contract";
import { Store } from "@/lib/database";
import { encodeHold, writeHolds } from "@/lib/history/holds/hold-rows";
import { describeStores, NOW, OWNER } from "../../support/servers/both-stores";

describeStores("lasting holds", (newPlace) => {
  test("are written again in batches, also by a console that dates them differently", async () => {
    const store = await Store.open(await newPlace(), OWNER);
    onTestFinished(() => store.close());
    for (const [minute, startedAt] of [NOW, NOW, NOW + 40].entries()) {
      const seenAt = NOW + 60_000 * (minute + 1);
      const rows = Array.from({ length: 200 }, (_, id) =>
        encodeHold({ ...createHold(`order:${id}`, "8f3a91c2", startedAt), seenAt }),
      );
      const statements = await store.write(async (transaction) => {
        const execute = vi.spyOn(transaction.getExecutor(), "executeQuery");
        await writeHolds(transaction, OWNER.cluster, rows);
        return execute.mock.calls.length;
      });
      expect(statements).toBeLessThanOrEqual(12);
      expect(await store.database.selectFrom("holds").select("until").execute()).toEqual(
        Array(200).fill({ until: seenAt }),
      );
    }
  });
});
