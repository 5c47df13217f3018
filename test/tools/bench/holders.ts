// What *Identify holders* finds and costs, off and on side by side:
// `npm run bench -- holders [--parts overlaps,cost] [--seconds 30] [--commands 2000]`

import { oneOf } from "../../support/console/command";
import { LOADS, measureCost } from "./holders/cost";
import { measureOverlaps } from "./holders/overlaps";
import type { BenchRow } from "./support/bench";
import { benchWords, listOf, numberOf } from "./support/bench-words";

const PARTS = ["overlaps", "cost"] as const;

export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--parts", "--seconds", "--commands"]);
  const parts = listOf(given, "--parts", PARTS).map((part) => oneOf("parts", part, PARTS));
  const [seconds, perSecond] = [numberOf(given, "--seconds", 30), numberOf(given, "--commands", 2000)];
  const rows = parts.includes("overlaps") ? await measureOverlaps(seconds) : [];
  if (parts.includes("cost")) for (const load of LOADS) rows.push(...(await measureCost(load, perSecond, seconds)));
  return rows;
}
