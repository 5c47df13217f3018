// Plays recordings on one simulated Redis, with their faults at the same moment, beside a console without an open page.
// After a recording's last write, its keys are left alone.

import type { Purpose } from "@/lib/contract";
import { type Issue, isAboutNodes, readIssues } from "../scorecard/observe";
import { type Settings, Simulation } from "../scorecard/simulation";
import { applyWrite } from "./apply-write";
import type { Recording, Write } from "./recording";

/** Seconds. */
const SAMPLE_EVERY = 5;

export interface Sample {
  /** Seconds; negative while the application was healthy. */
  readonly sinceFault: number;
  readonly issues: readonly Issue[];
}

export interface Replayed {
  readonly samples: readonly Sample[];
  /** Of the locks that were listed just after the fault. */
  readonly purposes: ReadonlyMap<string, Purpose>;
}

/** @param seconds how long it continues after the fault */
export async function replay(
  recordings: readonly Recording[],
  seconds: number,
  settings: Settings = {},
): Promise<Replayed> {
  const simulation = new Simulation({ ...settings, nodeCount: 1, library: "unidentified" });
  const faultAt = Math.max(...recordings.map(({ faultAtMs }) => faultAtMs / 1000));
  for (const recording of recordings) scheduleWrites(simulation, recording, faultAt - recording.faultAtMs / 1000);
  const inventory = await simulation.startConsole();
  const samples: Sample[] = [];
  const playUntil = async (end: number): Promise<void> => {
    while (simulation.now < end) {
      await simulation.advanceTo(simulation.now + SAMPLE_EVERY);
      // As the console's recorder does.
      inventory.record.takeHolds(false);
      const issues = (await readIssues(simulation, inventory)).filter((issue) => !isAboutNodes(issue));
      samples.push({ sinceFault: simulation.now - faultAt, issues });
    }
  };
  try {
    await playUntil(faultAt + 2 * SAMPLE_EVERY);
    const names = [...inventory.names.listNames()].map(({ resource }) => resource);
    const locks = await simulation.clock.until(Promise.all(names.map((name) => inventory.lookup.detail(name))));
    await playUntil(faultAt + seconds);
    return { samples, purposes: new Map(locks.map(({ resource, purpose }) => [resource, purpose])) };
  } finally {
    inventory.stop();
  }
}

function scheduleWrites(simulation: Simulation, { startedAt, writes }: Recording, from: number): void {
  const shiftMs = Math.round(simulation.wallClock() + 1000 * (from - simulation.now) - startedAt);
  for (const [atMs, command, key, ...words] of writes) {
    const write: Write = [atMs, command, key, ...words.map((word) => shiftTimestamp(word, shiftMs))];
    simulation.at(from + atMs / 1000, () => simulation.onNodes("a", (master) => applyWrite(master, write)));
  }
}

/** Libraries store the time as epoch milliseconds, as epoch seconds with a fraction, or in ISO 8601. */
export function shiftTimestamp(word: string, shiftMs: number): string {
  if (/^\d{13}$/.test(word)) return String(Number(word) + shiftMs);
  if (/^\d{10}\.\d+$/.test(word)) return String(Number(word) + shiftMs / 1000);
  return word.replace(/\d{4}-[\d-]+T[\d:.]+Z/, (time) => new Date(Date.parse(time) + shiftMs).toISOString());
}
