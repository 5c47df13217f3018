// The names of a setting: environment variable, flag, and field of a cluster.

import { editsBetween } from "@/lib/engine/core";
import type { Variables } from "./setting";
import { SETTINGS } from "./table";

const PREFIX = "REDLOCK";

export interface SettingFlag {
  /** Without the leading dashes. */
  readonly name: string;
  readonly variable: string;
  /** Placeholder in the help; undefined for a boolean. */
  readonly value: string | undefined;
  readonly help: string;
}

export const FLAGS: readonly SettingFlag[] = SETTINGS.flatMap(({ variable, value, help, secret }) => {
  const name = flagName(variable);
  const file = {
    name: `${name}-file`,
    variable: `${variable}_FILE`,
    value: "FILE",
    help: `file that holds the value of --${name}`,
  };
  return [{ name, variable, value, help }, ...(secret ? [file] : [])];
});

export function flagName(variable: string): string {
  return variable
    .replace(/^REDLOCK_(CONSOLE_)?/, "")
    .toLowerCase()
    .replaceAll("_", "-");
}

/** The name in an entry of REDLOCK_CLUSTERS. */
export function fieldName(variable: string): string {
  return flagName(variable).replace(/-([a-z])/g, (_, letter: string) => letter.toUpperCase());
}

/** Whether a variable is meant for the console. */
export function isSetting(name: string): boolean {
  return (
    name.toUpperCase().startsWith(PREFIX) ||
    name === "HOST" ||
    name === "PORT" ||
    /^(https?_proxy(_file)?|no_proxy)$/i.test(name)
  );
}

/** Kubernetes sets these for every Service in the namespace. A mistaken `REDLOCK_PORT=4000` is not one of them. */
function isServiceLink(name: string, env: Variables): boolean {
  if (/_SERVICE_(HOST|PORT(_\w+)?)$|_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name)) return true;
  return name.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(env[name] ?? "");
}

/** A warning for each variable that looks like a setting and is none. */
export function unknownNames(env: Variables): string[] {
  const known = SETTINGS.map(({ variable }) => variable);
  return Object.keys(env)
    .filter((name) => name.startsWith(PREFIX) && env[name] && !FLAGS.some(({ variable }) => variable === name))
    .filter((name) => !isServiceLink(name, env))
    .map((name) => `Unknown setting ${name} is ignored. Did you mean ${nearest(name, known)}?`);
}

/** The most similar of `names`. */
export function nearest(name: string, names: readonly string[]): string {
  const ranked = names.map((known) => ({ known, distance: editsBetween(name, known) }));
  ranked.sort((a, b) => a.distance - b.distance);
  return ranked[0]?.known ?? name;
}
