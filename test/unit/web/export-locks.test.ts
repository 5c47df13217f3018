import { describe, expect, it } from "vitest";
import { resourceOfId } from "@/lib/contract";
import { csvCell, type ExportedList, exportedFile } from "@/lib/web/exports/export-locks";
import { HELD_SPECS, lockView, scanOf } from "../../support/fakes/view-fixtures";

const held = lockView("held", HELD_SPECS, { resource: "orders:42" });
const list: ExportedList = {
  locks: [held],
  scan: scanOf(5),
  at: Date.UTC(2026, 10, 30, 3, 4, 5),
  isWhole: true,
  filter: { q: "orders", show: "all", sort: "verdict" },
};

it.each([
  [-1, "-1"],
  [null, ""],
  [true, "true"],
])("a cell of a CSV file holds %j as %s", (value, cell) => {
  expect(csvCell(value)).toBe(cell);
});

describe("the file of a list", () => {
  it("is named by the server's time, and says when it is not the whole truth", () => {
    expect(exportedFile(list, "csv").name).toBe("locks-2026-11-30T03-04-05Z.csv");
    expect(exportedFile({ ...list, scan: scanOf(3) }, "json").name).toBe("locks-2026-11-30T03-04-05Z-partial.json");
    expect(
      exportedFile({ ...list, scan: { ...scanOf(5), gaps: ["pending_locks"], unjudged: 7 } }, "json").name,
    ).toContain("-partial");
    expect(exportedFile({ ...list, isWhole: false }, "csv").name).toContain("-partial");
  });

  it("has one head and one line per lock as CSV", () => {
    const [head, row, end] = exportedFile(list, "csv").text.split("\r\n");
    expect(head?.split(",").slice(0, 3)).toEqual(["\uFEFFresource", "verdict", "holderFingerprint"]);
    expect(row?.startsWith("orders:42,held,8f3a91c2,")).toBe(true);
    expect(row?.endsWith("a=8f3a91c2 b=8f3a91c2 c=8f3a91c2 d=8f3a91c2 e=8f3a91c2,confirmed,,,,,held")).toBe(true);
    expect(end).toBe("");
  });

  it("has the status and a binary name as the page and the terminal show them", () => {
    const resource = resourceOfId(`~${Buffer.from("job:\xff\x00", "latin1").toString("base64url")}`) ?? "";
    const { text } = exportedFile({ ...list, locks: [{ ...held, resource, status: "at_risk" }] }, "csv");
    expect(text).toMatch(/,status\r\njob:\\xff\\x00,.*,at risk\r\n$/i);
  });

  it("has the filter, the completeness and every node as JSON", () => {
    const { filter, complete, locks } = JSON.parse(exportedFile(list, "json").text);
    expect(filter).toEqual(list.filter);
    expect(complete).toEqual({ nodesRead: 5, nodes: 5, wholeList: true, mayLackLocks: false });
    expect(locks[0]).toMatchObject({ resource: "orders:42", verdict: "held", holderFingerprint: "8f3a91c2" });
    expect(locks[0].certainty).toBe("confirmed");
    expect(locks[0].nodes[0]).toEqual({ node: "a", reading: "token", fingerprint: "8f3a91c2", remainingMs: 20_400 });
  });

  it("holds only the fields that were chosen for it, whatever an answer brings along", () => {
    const leaky = {
      ...held,
      token: "0123456789abcdef",
      nodes: held.nodes.map((node) => ({ ...node, value: "0123456789abcdef" })),
    };
    for (const format of ["csv", "json"] as const) {
      expect(exportedFile({ ...list, locks: [leaky] }, format).text).not.toContain("0123456789abcdef");
    }
  });
});

it("a CSV cell has no characters that control a terminal, and JSON in it stays valid", () => {
  expect(csvCell("a\x1b[2J\0\x7f\x9b\u202e\rü")).toBe("a\\u001b[2J\\u0000\\u007f\\u009b\\u202e\\u000dü");
  expect(JSON.parse(csvCell(JSON.stringify("a\x7f")).slice(2, -2))).toBe("a\x7f");
});
