import { countOf, type LabRun, type LabScenario } from "@/lib/contract";
import type { ExportedFile } from "@/lib/web";
import { stateWords } from "../lab-words";
import { lanesOf } from "../picture/lanes";
import { svgText } from "../picture/svg-file";
import { axisOf, timelineOf } from "../picture/timeline";
import { firstOf } from "../playback/run-at";

/** The record as a file. It contains fingerprints, never tokens. */
export function recordFile(run: LabRun): ExportedFile {
  const text = `${JSON.stringify({ format: "redlock-console-lab-run", version: 1, run }, null, 2)}\n`;
  return { name: `${nameOf(run)}.json`, type: "application/json", text };
}

/** The timeline as an SVG file, with the scenario and its result as a heading. */
export function timelineFile(run: LabRun, { title, expected }: LabScenario): ExportedFile {
  const heading = [
    `${title} (${countOf(run.n, "node")}, seed ${run.seed})`,
    `Expected: ${expected}`,
    `${stateWords(run)}.`,
    ...run.checks.map(({ says, isMet }) => `${isMet ? "✓" : "✕"} ${says}: ${isMet ? "yes" : "no"}`),
  ];
  const drawing = timelineOf(lanesOf(run), axisOf(firstOf(run), run.tookMs, false));
  return { name: `${nameOf(run)}.svg`, type: "image/svg+xml", text: svgText(drawing, heading) };
}

function nameOf({ scenario, n, seed }: LabRun): string {
  return `redlock-lab-${scenario}-${n}-masters-seed-${seed}`;
}
