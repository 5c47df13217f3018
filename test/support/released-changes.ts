import { readFileSync } from "node:fs";
import { CHANGES, type Entries } from "../released/changes";
import { LAST_RELEASE, readRecording } from "./released";

/**
 * The entries of the last release's recording, as they are expected today.
 *
 * @param recorded the entries, for a recording that is not a list
 * @throws if a change has no upgrade step, or affects nothing
 */
export function listExpected<Name extends keyof Entries>(
  name: Name,
  recorded: Entries[Name][] = readRecording(LAST_RELEASE, name),
): Entries[Name][] {
  const [, newestSection = ""] = readFileSync("CHANGELOG.md", "utf8").split(/^## /m);
  let entries = recorded;
  for (const { step, affects, now } of CHANGES[name]) {
    if (!newestSection.includes(step)) throw new Error(`The newest section of CHANGELOG.md does not say "${step}".`);
    if (!entries.some(affects)) throw new Error(`The change "${step}" affects nothing in the recording of ${name}.`);
    entries = now
      ? entries.map((entry) => (affects(entry) ? now(entry) : entry))
      : entries.filter((entry) => !affects(entry));
  }
  return entries;
}
