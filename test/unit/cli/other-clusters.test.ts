import { expect, onTestFinished, test } from "vitest";
import { describeOtherClusters } from "@/lib/cli/other-clusters";
import { setFlags } from "@/lib/config";

const EMBEDDED = { id: "main", nodes: null };
const SHOP = { id: "shop", nodes: ["redis://shop.invalid"] };

test("a read of the embedded nodes gives the same command for each saved connection", () => {
  const typed = { name: "why", takes: "NAME", words: ["daily report"], values: { exact: true, "data-dir": "/data" } };
  expect(describeOtherClusters([EMBEDDED, SHOP], typed)).toEqual([
    "This command reads only the embedded nodes.",
    "For the saved connection shop, run: npm start -- why 'daily report' --exact --data-dir /data --cluster shop",
  ]);
  expect(describeOtherClusters([EMBEDDED], typed)).toEqual([]);
});

test("the command repeats no token and no password", () => {
  const url = "postgres://u:Wc9@db.invalid/x";
  setFlags({ REDLOCK_DATABASE_URL: url });
  onTestFinished(() => setFlags({}));
  const typed = { name: "holder", takes: "TOKEN", words: ["Wc9"], values: { "database-url": url } };
  expect(describeOtherClusters([SHOP, { ...SHOP, id: "us" }], typed)).toEqual([
    "This command reads only cluster shop.",
    "For cluster us, run: npm start -- holder TOKEN --database-url VALUE --cluster us",
  ]);
});
