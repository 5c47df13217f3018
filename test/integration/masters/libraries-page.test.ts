import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { expect, test } from "vitest";
import { KNOWN_LAYOUTS } from "@/lib/masters/layouts/table";
import { getCluster } from "@/lib/server";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";
import { EXAMPLES, LAYOUT_TYPES, WRITE_COMMANDS, writeExample } from "../../support/locks/layout-examples";
import { listTestedLibraries } from "../../support/locks/tested-libraries";
import { withMarkedText } from "../../support/marked-text.mjs";

const { act, detail, list, server } = apiConsole(1, {}, PATIENT_MS);
const PAGE = resolve("docs/libraries.md");
const FORMATS_PAGE = resolve("lib/masters/layouts/README.md");
/** The example is only a key. The engine's default locks are confirmed by their holder's record. */
const LABELS: Readonly<Record<string, string>> = { redlock4j: "redlock4j, or this engine with `identify: false`" };
/** Checked, but not on the page: they name no library, or repeat another layout's label. */
const UNLISTED = ["own-token", "lock-key", "redlock-prefix", "semaphore-counter", "lock-word", "shedlock-key"];

test("docs/libraries.md shows how the console treats an example of every layout; `--update` writes it", async () => {
  const { client, url } = server("a");
  const tested = await listTestedLibraries(url);
  expect(Object.keys(EXAMPLES).sort()).toEqual([...LAYOUT_TYPES.keys()].sort());

  const keys: string[] = [];
  const rows: string[] = [];
  const listed = { confirmed: [] as string[], possible: [] as string[] };
  const untested = { confirmed: [] as string[], possible: [] as string[] };
  for (const [id, type] of LAYOUT_TYPES) {
    const example = EXAMPLES[id] ?? "";
    const key = await writeExample(client, id, `job${keys.length}`);
    keys.push(key);
    const command = WRITE_COMMANDS[type] ?? "";

    const { layout, certainty, holder, purpose } = await detail(key);
    expect(layout?.id).toBe(id);
    const { status } = await act(key, "force-expire", {
      fingerprint: holder?.fingerprint,
      reason: "example",
      dryRun: true,
    });
    expect([200, 409]).toContain(status);
    if (UNLISTED.includes(id)) continue;
    const label = LABELS[id] ?? layout?.label;
    const group = certainty === "confirmed" ? "confirmed" : "possible";
    const marked = `${label}${status === 200 ? "" : "†"}`;
    if (!tested.has(id)) {
      untested[group].push(marked);
      continue;
    }
    listed[group].push(purpose === "mutex" ? marked : `${marked} (\`${purpose}\`)`);
    const code = `\`${command} ${example.replaceAll("|", "\\|")}\``;
    rows.push(
      `| ${[label, code, purpose, certainty, status === 200 ? "yes" : "refused", tested.get(id)].join(" | ")} |`,
    );
  }
  await settled();
  expect((await list()).total).toBe(keys.length);

  // A console that starts later finds them with a scan, which skips most strings.
  const filter = { mustRead: KNOWN_LAYOUTS.needsAnyValue, readsExpiring: false };
  const page = await (await getCluster()).masters[0]?.scan({ cursor: "0", match: "*", count: 1000, filter });
  const scanned = page?.kind === "page" ? page.readings.filter(({ type }) => type !== "none") : [];
  expect(scanned.map(({ resource }) => resource)).toEqual(expect.arrayContaining(keys));

  const header = "| Layout | Example | Purpose | Listed as | Force-expire | Tested with |\n|---|---|---|---|---|---|";
  const sort = (lines: string[]) => lines.toSorted((a, b) => a.localeCompare(b, "en"));
  const formats = withMarkedText(readFileSync(FORMATS_PAGE, "utf8"), "layouts", [header, ...sort(rows)].join("\n"));
  await expect(formats).toMatchFileSnapshot(FORMATS_PAGE);

  const formatGroups = (groups: Record<string, string[]>) =>
    Object.entries(groups)
      .map(([certainty, labels]) => `* **Listed as ${certainty}:** ${sort(labels).join("; ")}`)
      .join("\n");
  const text = withMarkedText(readFileSync(PAGE, "utf8"), "layouts", formatGroups(listed));
  await expect(withMarkedText(text, "other-layouts", formatGroups(untested))).toMatchFileSnapshot(PAGE);
});
