import { type AppError, formatCommand, lockWord } from "@/lib/api/contract";
import type { ActionContext } from "./context";
import type { ChosenLock } from "./seen-expiry";

/** Adds the emergency command to the refusal of a force-expire. It ends the message, so that no punctuation is copied with it. */
export function offerEmergencyCommand(
  refusal: AppError,
  { cluster, console }: ActionContext,
  { resource, fingerprint, expiry, reason }: Omit<ChosenLock, "dryRun">,
): { readonly message: string; readonly details: { readonly emergencyCommand: string } } {
  const lock = [lockWord(resource), "--holder", fingerprint, ...(expiry === undefined ? [] : ["--expiry", expiry])];
  const { flags, variables } = console.invocation;
  const settings = flags.flatMap(({ name, value }) => (value === null ? [] : [`--${name}=${value}`]));
  // Not the setting's own variable, which may name the servers that the flag overrides. If it is unset, the CLI rejects the empty flag.
  const hidden = flags
    .filter(({ value }) => value === null)
    .map(({ name }) => ({ name, variable: `EMERGENCY_${name.toUpperCase().replaceAll("-", "_")}` }));
  const words = ["force-expire", "--emergency", ...lock, ["--reason", reason], "--yes", ...settings] as const;
  const hasNodesFlag = flags.some(({ name }) => name === "nodes" || name === "nodes-file");
  const emergencyCommand = [
    formatCommand(console.cliProgram, words, hasNodesFlag ? null : cluster.config.id),
    ...hidden.map(({ name, variable }) => `--${name}="$${variable}"`),
  ].join(" ");
  const assignments = hidden.map(({ name, variable }) => `${variable} to the value of --${name}`).join(", ");
  const secrets = assignments && `Flags that may hold secrets are not shown: first set ${assignments}. `;
  const environment = variables.length > 0 ? `, with the same ${variables.join(", ")} in the environment` : "";
  const token = console.config.hasLogin ? "It needs an API token in REDLOCK_TOKEN. " : "";
  const message =
    `${refusal.message} An emergency force-expire acts on all nodes and keeps its audit entry in the data folder until the database is back ` +
    `(docs/emergency.md). ${token}${secrets}If this cannot wait, check the holder again, then run on the console's host, in its folder${environment}: ${emergencyCommand}`;
  return { message, details: { emergencyCommand } };
}
