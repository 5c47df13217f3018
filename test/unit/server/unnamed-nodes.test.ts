import { expect, onTestFinished, test } from "vitest";
import { addEntries, IN_MEMORY, Store, writeValue } from "@/lib/database";
import { claimDatabase } from "@/lib/server/unnamed-nodes";
import { entry, OWNER } from "../../support/servers/both-stores";

// Stored format: later versions must read this sample unchanged.
const ROW = { name: "unnamed nodes", value: '["/run/redis.sock?db=0","127.0.0.1:6379/2","s1.example:26379/main/0"]' };

test.each(["redis+unix:///run/redis.sock", "redis://localhost:6379/2", "sentinel://s1.example:26379/main"])(
  "the stored addresses of 0.14 refuse other nodes, and accept %s",
  async (url) => {
    const store = await Store.open(IN_MEMORY, OWNER);
    onTestFinished(() => store.close());
    await store.write(async (transaction) => {
      await writeValue(transaction, ROW);
      await addEntries(transaction, [entry("1")], OWNER);
    });
    await expect(claimDatabase(store, ["redis://127.0.0.1:6379"], ".")).rejects.toThrow("other nodes");
    await expect(claimDatabase(store, [url], ".")).resolves.toBeUndefined();
  },
);
