import { readFileSync } from "node:fs";
import { describe, expect, test } from "vitest";
import { markedText } from "../../support/marked-text.mjs";
import { faultArguments } from "../../tools/fault/arguments";
import { CLIENTS } from "../../tools/fault/clients";
import { type ScenarioOutcome, violated } from "../../tools/fault/scenario";
import { isRed, SCENARIOS, type ScenarioCell } from "../../tools/fault/scenario-run";
import { scenarioSummary, scenarioTable } from "../../tools/fault/scenario-table";

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const table = markedText(read("test/tools/fault/README.md"), "scenarios").split("\n\n")[1] ?? "";

function rowsOf(markdown: string): readonly (readonly string[])[] {
  const lines = markdown.split("\n").filter((line) => line.startsWith("| "));
  return lines.slice(1).map((line) => line.split("|").map((word) => word.trim()));
}

function cellOf(outcome: ScenarioOutcome, client: ScenarioCell["client"] = "engine"): ScenarioCell {
  const [scenario] = SCENARIOS;
  if (scenario === undefined) throw new Error("no scenario");
  return { scenario, client, outcome };
}

describe("the table in test/tools/fault/README.md", () => {
  test("has a row for each scenario, in their order, and no other", () => {
    expect(rowsOf(table).map(([, name]) => name)).toEqual(SCENARIOS.map(({ name }) => name));
  });

  test("says something about every client in every row, and never that a scenario failed", () => {
    for (const row of rowsOf(table)) {
      expect(row).toHaveLength(CLIENTS.length + 3);
      for (const word of row.slice(2, -1)) expect(word).toMatch(/^(ok|refuses|\*\*V\*\*|\*\*L\*\*|–)$/);
    }
  });

  test("has nothing red for the full guard, and only different lists with no option set", () => {
    const redIn = (column: number) => rowsOf(table).flatMap((row) => (row[column]?.startsWith("**") ? row[1] : []));
    expect(redIn(2)).toEqual(["two clients with different node lists"]);
    expect(redIn(3)).toEqual([]);
  });

  test("adds up to its summary", () => {
    expect(markedText(read("docs/guarantees.md"), "summary")).toBe(scenarioSummary(table));
  });
});

describe("a table", () => {
  test("has a column for each client that was played, and marks what is red", () => {
    const table = scenarioTable([cellOf({ kind: "ok", note: "" }), cellOf(violated("12 ms"), "redlock-4")]);
    expect(table.split("\n")[0]).toBe("| Scenario | this engine, no option set | redlock 4 |");
    expect(table).toContain("| ok | **V** 12 ms |");
  });

  test("has one word per cell in the documentation", () => {
    const cells = [cellOf({ kind: "refused", note: "no expiry" }), cellOf(violated("12 ms"), "redlock-4")];
    expect(scenarioTable(cells, true)).toContain("| refuses | **V** |");
  });

  test("adds up per client, without what it was not tried with", () => {
    const made = scenarioTable([
      cellOf({ kind: "ok", note: "" }),
      cellOf(violated("12 ms"), "redlock-5"),
      cellOf({ kind: "not_live", note: "" }, "redlock-4"),
      cellOf({ kind: "not_applicable" }, "sesamecare"),
    ]);
    const counts = rowsOf(scenarioSummary(made)).map((row) => row.slice(2, -1).join());
    expect(counts.slice(-4)).toEqual(["1,0,0", "0,1,0", "0,0,1", "0,0,0"]);
  });

  test("is only written as a whole", () => {
    expect(faultArguments(["--scenario", "all", "--readme"]).isForReadme).toBe(true);
    for (const argv of [["--readme"], ["--scenario", "all", "--client", "engine", "--readme"]]) {
      expect(() => faultArguments(argv)).toThrow("--readme writes the whole table");
    }
  });
});

describe("a cell", () => {
  test("is red when it is unsafe, stuck or unknown", () => {
    const kinds = ["violated", "not_live", "broken", "ok", "refused"] as const;
    const red = kinds.filter((kind) => isRed(cellOf({ kind, note: "" })));
    expect(red).toEqual(["violated", "not_live", "broken"]);
  });

  test("is not red when it could not be played here, or not with this client", () => {
    expect(isRed(cellOf({ kind: "not_available", note: "no C compiler" }))).toBe(false);
    expect(isRed(cellOf({ kind: "not_applicable" }))).toBe(false);
  });
});

test("every scenario has a name and an explanation of its own", () => {
  for (const key of ["name", "says"] as const) {
    expect(new Set(SCENARIOS.map((scenario) => scenario[key])).size).toBe(SCENARIOS.length);
  }
});
