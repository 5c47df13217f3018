import { afterEach, expect, it } from "vitest";
import type { AuditEntry, History } from "@/lib/contract";
import { exportHistory } from "@/lib/web";
import { clearBrowser, stubApi } from "../../support/browser/browser-rig";

afterEach(clearBrowser);

const AT = 1_800_000_000_000;
const RANGE = { from: AT - 3_600_000, to: AT };
const NO_FILTER = { q: "", resource: null, actor: null, action: null, kind: null };

/** Names and reasons that people and programs can write. */
const TEXTS = [
  'say "no", please',
  '5" pipe',
  "first line\nsecond line\r\nthird",
  "half;half\ttab|bar",
  " Grüße, 鎖 🔒 ",
  '=HYPERLINK("http://127.0.0.1/?"&A1,"open")',
  "+1",
  "-2+3",
  "@SUM(A1:A9)",
  " =1",
  "\t=1",
  "\r=1",
  "harmless;=1+1",
  'harmless\n"=1+1',
  "harmless\t@SUM(1)",
];

/** The file with every text as the target, the person and the reason of an action. */
async function exported(): Promise<string> {
  const entries = TEXTS.map(
    (text, index): AuditEntry => ({
      ...{ id: `${index}`, correlationId: `${index}`, at: AT - index, phase: "outcome", action: "lock.force_expired" },
      ...{ target: text, actor: text, reason: text, outcome: "expired", details: { resources: [text] } },
    }),
  );
  return (await exportOf(entries)).text;
}

function exportOf(entries: readonly AuditEntry[], more: Partial<History> = {}) {
  const history: History = { ...RANGE, stepMs: 1, summary: "", quorum: [], nodes: [], locks: [], events: [], ...more };
  stubApi({ "GET /history": () => [history], "GET /audit": () => [{ entries, nextCursor: null }] });
  return exportHistory(RANGE, NO_FILTER, "csv");
}

/** The cells as RFC 4180 has them. */
function cellsIn(text: string): string[][] {
  const rows: string[][] = [[]];
  for (const [, quoted, plain, end] of text.matchAll(/(?:"((?:[^"]|"")*)"|([^",\r\n]*))(,|\r\n)/g)) {
    rows.at(-1)?.push(quoted?.replaceAll('""', '"') ?? plain ?? "");
    if (end !== ",") rows.push([]);
  }
  return rows.slice(0, -1);
}

it("the exported history has one row per action and every text in its own cell", async () => {
  const [head, ...rows] = cellsIn((await exported()).slice(1));
  expect(head).toHaveLength(9);
  expect(rows.map(({ length }) => length)).toEqual(TEXTS.map(() => 9));
  const withoutGuards = (text = "") => text.replaceAll("\\u000d", "\r").replace(/(^|[;\t\r\n]"?)'/g, "$1");
  for (const name of ["subject", "person", "reason"]) {
    expect(rows.map((row) => withoutGuards(row[head?.indexOf(name) ?? 0]))).toEqual(TEXTS);
  }
});

it.each([",", ";", "\t"])(
  "no cell of it is a formula for a spreadsheet that separates cells by %j",
  async (delimiter) => {
    const text = await exported();
    const cells = delimiter === "," ? cellsIn(text).flat() : text.split(new RegExp(`[${delimiter}\r\n]`));
    expect(cells.length).toBeGreaterThan(TEXTS.length);
    expect(cells.filter((cell) => /^[\s"]*[=+\-@]/.test(cell))).toEqual([]);
  },
);

it("a bulk action has a row for each lock, with that lock's outcome", async () => {
  const items = [
    { resource: "import:1", outcome: "expired" },
    { resource: "import:2", outcome: "refused_connected" },
  ];
  const { text } = await exportOf([
    {
      ...{ id: "1", correlationId: "1", at: AT, phase: "outcome", action: "lock.force_expired", target: "import:1" },
      ...{ actor: "ann", reason: null, outcome: "partial", details: { resources: ["import:1", "import:2"], items } },
    },
  ]);
  const rows = cellsIn(text.slice(1)).slice(1);
  expect(rows.map((row) => ({ resource: row[3], outcome: row[6] }))).toEqual(items);
  expect(rows.map((row) => JSON.parse(row[8] ?? ""))).toEqual(items);
});

it.each([
  ["limit", /Z-partial\.csv$/],
  ["deleted", /Z\.csv$/],
] as const)("the file's name says whether it lacks stored events: %s", async (cause, name) => {
  expect((await exportOf([], { omissions: [{ cause, text: "" }] })).name).toMatch(name);
});
