// The lines of a settings file that have no effect, and where they belong. Only `config` reports them, because the file
// may also serve another program.

import { parseEnvFile, usesVariable } from "./env-file";
import { bareText } from "./quotes";
import type { Variables } from "./setting";

/** Another program's `.env` often has its own, so an installed console takes them only from a file that was named. */
export const SHARED_NAMES = ["HOST", "PORT"];

/** Variables that Node.js and libraries read only from the environment. */
const PROCESS_VARIABLES = [
  {
    names: /^PG(HOST|PORT|DATABASE|USER|PASSWORD|PASSFILE|OPTIONS|SSL\w+)$/,
    advice: "Put the database's password and options in REDLOCK_DATABASE_URL.",
  },
  {
    names: /^(NODE_(?!ENV$)|OTEL_)/,
    advice: "Set it in the process's environment; under systemd, in /etc/redlock-console-process.env.",
  },
];

interface SettingsFile {
  readonly file: string;
  readonly text: string;
  /** By `--env-file` or its variable. */
  readonly isNamed: boolean;
}

/** The warnings contain no values, which may be secrets. */
export function describeIgnoredLines({ file, text, isNamed }: SettingsFile, env: Variables): string[] {
  return [...parseEnvFile(text, env).settings].flatMap(([name, value]) => {
    if (["", env[name]].includes(bareText(value))) return [];
    const ignored = `${name} in ${file} is ignored`;
    if (!isNamed && SHARED_NAMES.includes(name.toUpperCase()))
      return `${ignored} here, but applies where the file is named, as in the systemd service. To see that value, add --env-file ${file}.`;
    const row = PROCESS_VARIABLES.find(({ names }) => names.test(name));
    return row === undefined || usesVariable(text, name) ? [] : `${ignored}. ${row.advice}`;
  });
}
