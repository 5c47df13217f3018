// Where today's interfaces differ from the recordings of the last release. The replays allow no other difference.

/** One entry of each recording. */
export interface Entries {
  commands: {
    line: string;
    env: Record<string, string>;
    code: number;
    input?: string;
    /** Paths in the JSON output, such as `/locks/*` for the items of a list. */
    fields?: string[];
    /** The options that `--help` lists. */
    flags?: string[];
  };
  settings: { env: Record<string, string>; files: Record<string, string>; config: object };
  "serve-flags": { flag: string; takesValue: boolean; variable: string };
  /** Such as `compat.Lock.prototype.extend`. */
  exports: string;
  /** A `# TYPE` line. */
  metrics: string;
  /** A line as the failing test prints it: a path, parameter, field, type or enum value. */
  openapi: string;
}

interface Change<Entry> {
  /** Words from the upgrade step, in the newest section of CHANGELOG.md. */
  step: string;
  affects: (entry: Entry) => boolean;
  /** What is expected today. Without it, the entry was removed. */
  now?: (entry: Entry) => Entry;
}

/** For example: `{ step: "exits with 69", affects: ({ code }) => code === 75, now: (call) => ({ ...call, code: 69 }) }` */
export const CHANGES: { [Name in keyof Entries]: Change<Entries[Name]>[] } = {
  commands: [],
  settings: [],
  "serve-flags": [],
  exports: [],
  metrics: [],
  openapi: [
    { step: "no longer have `needsGuard`", affects: (line) => line.includes("needsGuard") },
    { step: "no longer have `mayRepeat`", affects: (line) => line.includes(" .mayRepeat") },
    { step: "no longer has `summaryItems`", affects: (line) => line.includes(" .summaryItems") },
    { step: "a warning's `isPrevented`", affects: (line) => line.includes(" .isPrevented") },
    {
      step: "the warnings `constant_value`, `holders_indistinguishable` and `not_watched`",
      affects: (line) => / \.warnings .* enum=(constant_value|holders_indistinguishable|not_watched)$/.test(line),
    },
  ],
};
