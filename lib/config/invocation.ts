// Describes how this process got its settings, so that a command can be run with the same ones.

import { existsSync } from "node:fs";
import { FLAGS, type SettingFlag } from "./names";
import { mayHoldPassword } from "./pasted-nodes";
import type { Variables } from "./setting";
import { SETTINGS } from "./table";

/** Flags that do not affect what a direct command does to a lock. */
const UNNEEDED =
  /^(url|port|lab|metrics-open|allowed-hosts|base-path|public-url|trusted-proxies|alerts|\w+-proxy|log-\w+|oidc-client-secret)(-file)?$/;

export interface Invocation {
  /** `value` is null if it must not be shown. */
  readonly flags: readonly { readonly name: string; readonly value: string | null }[];
  /** Names of the settings that come from the environment. */
  readonly variables: readonly string[];
}

export function describeInvocation(flags: Variables, environment: Variables): Invocation {
  const needed = FLAGS.filter(({ name }) => !UNNEEDED.test(name));
  return {
    flags: needed.flatMap((flag) => {
      const value = flags[flag.variable];
      return value ? [{ name: flag.name, value: isPrintable(flag, value) ? value : null }] : [];
    }),
    variables: needed.map(({ variable }) => variable).filter((name) => environment[name] && !flags[name]),
  };
}

function isPrintable({ name, variable, value: placeholder }: SettingFlag, value: string): boolean {
  if (/\p{Cc}/u.test(value)) return false;
  if (name === "nodes") return !/[@%]|pass|secret/i.test(value) && !mayHoldPassword(value);
  if (name === "database-url") return !/\/\/.*:.*@|%|pass|secret/i.test(value);
  // In place of a path, the secret itself may have been given by mistake.
  const mayBeSecret = placeholder === "FILE" || SETTINGS.some((row) => row.variable === variable && row.secret);
  return !mayBeSecret || existsSync(/* turbopackIgnore: true */ value);
}
