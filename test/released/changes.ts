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
  commands: [
    {
      step: "Read the trace's `answer`",
      affects: ({ line, fields }) => line.startsWith("trace ") && fields?.includes("/joined") === true,
      now: (call) => ({
        ...call,
        fields: call.fields?.filter((field) => !/^(\/joined\/(findings|notes)|\/notes)\b/.test(field)),
      }),
    },
    {
      step: "The warning that no attempt was recognized is gone",
      affects: ({ line }) => line === "trace invoice:1 --duration 1s --yes --json",
      now: (call) => ({ ...call, fields: call.fields?.filter((field) => field !== "/answer/warnings/*") }),
    },
  ],
  settings: [
    {
      step: "use the restart guard's mode `auto`",
      affects: ({ env, config }) => !env.REDLOCK_GUARD && JSON.stringify(config).includes('"guard":"off"'),
      now: (entry) => ({
        ...entry,
        config: JSON.parse(JSON.stringify(entry.config).replaceAll('"guard":"off"', '"guard":"auto"')),
      }),
    },
  ],
  "serve-flags": [],
  exports: [],
  metrics: [],
  openapi: [
    {
      step: "Read the trace's `answer`",
      affects: (line) =>
        / \.joined (properties \.|required=)(findings|notes)\b/.test(line) ||
        /\/locks\/\{id\}\/trace .* \.data (properties \.|required=)notes\b/.test(line),
    },
    {
      step: "Use `GET /stats`, `GET /lab` and `POST /lab/runs`, and leave out `shared`",
      affects: (line) => /^ \/api\/v1\/(locks\/\{id\}(\/hold-times| get query:shared)|lab\/scenarios)\b/.test(line),
    },
  ],
};
