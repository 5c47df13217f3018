import {
  type AppError,
  type CommandWord,
  type EmergencyOffer,
  formatCommand,
  lockWord,
  needsShellToken,
  SHELL_TOKEN_COMMAND,
} from "@/lib/contract";
import { isDatabaseFailure } from "@/lib/database";
import type { ActionContext, ConsoleServices } from "../context";
import type { RemovalRequest } from "./request";

/**
 * Adds the emergency command to the refusal of a force-expire, unless it would fail for the same reason. It ends the
 * message, so that no punctuation is copied with it.
 */
export function offerEmergencyCommand(
  refusal: AppError,
  context: ActionContext,
  { resource, fingerprint, expiry, holdId, nodes, isLock, reason }: Omit<RemovalRequest, "dryRun">,
): { readonly message: string; readonly details?: EmergencyOffer } {
  if (isDatabaseFailure(refusal.cause) && refusal.cause.isOfFolder)
    return { message: `${refusal.message} An emergency force-expire needs that folder too (docs/emergency.md).` };
  // Without a TTL or with an active holder, only a watch spares a later hold. The command lacks the console's, so it
  // previews and asks itself.
  const mustAsk = expiry === "any" || [holdId, expiry].some((text) => text?.includes("never"));
  const lock = [lockWord(resource), "--holder", fingerprint];
  if (expiry !== undefined && !mustAsk) lock.push("--expiry", expiry);
  if (holdId !== undefined && !mustAsk) lock.push("--hold", holdId);
  if (isLock) lock.push("--is-lock");
  if (nodes !== undefined) lock.push("--only-nodes", nodes.join(","));
  const emergencyCommand = formatWithFlags(
    ["force-expire", "--emergency", ...lock, ["--reason", reason], ...(mustAsk ? [] : ["--yes"])],
    context,
  );
  const checkCommand = formatWithFlags(["show", lockWord(resource)], context);
  const prerequisites = listPrerequisites(context);
  const steps = [
    ...prerequisites.map(({ text }) => text),
    `Check the holder again (${checkCommand}).`,
    `Run: ${emergencyCommand}`,
  ];
  const message =
    `${refusal.message} An emergency force-expire keeps its audit entry in the data folder until the database is back ` +
    `(docs/emergency.md). If this cannot wait: ${steps.map((step, index) => `${index + 1}) ${step}`).join(" ")}`;
  return { message, details: { refusal: refusal.message, emergencyCommand, checkCommand, prerequisites } };
}

/** A token created for the shell replaces the configured ones. */
function selectSettings({ config, invocation }: ConsoleServices): ConsoleServices["invocation"] {
  if (!needsShellToken(config)) return invocation;
  return {
    flags: invocation.flags.filter(({ name }) => !name.startsWith("tokens")),
    variables: invocation.variables.filter((name) => !name.startsWith("REDLOCK_TOKENS")),
  };
}

/** A command with the settings of this process. A flag that may hold a secret refers to a variable instead. */
function formatWithFlags(words: readonly CommandWord[], { cluster, console }: ActionContext): string {
  const { flags } = selectSettings(console);
  const settings = flags.flatMap(({ name, value }) => (value === null ? [] : [`--${name}=${value}`]));
  const hasNodesFlag = flags.some(({ name }) => name === "nodes" || name === "nodes-file");
  return [
    formatCommand(console.cliProgram, [...words, ...settings], hasNodesFlag ? null : cluster.config.id),
    ...flags.filter(({ value }) => value === null).map(({ name }) => `--${name}="$${nameVariable(name)}"`),
  ].join(" ");
}

/** Not the setting's own variable, which may name the servers that the flag overrides. If it is unset, the CLI rejects the empty flag. */
function nameVariable(flag: string): string {
  return `EMERGENCY_${flag.toUpperCase().replaceAll("-", "_")}`;
}

/** How to get a shell that has the console's environment variables. */
function listShellSteps(console: ConsoleServices): string[] {
  if (console.isInImage) {
    // The shell inherits the container's variables, and a file of tokens would conflict with the token created there.
    const hasConflict = needsShellToken(console.config) && console.invocation.variables.includes("REDLOCK_TOKENS_FILE");
    return [
      "Open a shell in the console's container (docker exec -it CONTAINER sh, or kubectl exec -it POD -- sh). " +
        `Unset REDLOCK_CONSOLE_URL${hasConflict ? " and REDLOCK_TOKENS_FILE" : ""} there.`,
    ];
  }
  const { variables } = selectSettings(console);
  const steps = ["Open a shell on the console's host, as its user and in its folder. Unset REDLOCK_CONSOLE_URL there."];
  if (variables.length > 0) steps.push(`Export the console's ${variables.join(", ")}.`);
  return steps;
}

function listPrerequisites({ console }: ActionContext): EmergencyOffer["prerequisites"] {
  const { flags } = selectSettings(console);
  const steps: EmergencyOffer["prerequisites"] = listShellSteps(console).map((text) => ({ text }));
  for (const { name, value } of flags)
    if (value === null)
      steps.push({ text: `Set ${nameVariable(name)} to the value of --${name}, which may hold a secret.` });
  if (needsShellToken(console.config))
    steps.push({
      text: "Create a REDLOCK_TOKEN for this shell. The CLI cannot use your login.",
      command: SHELL_TOKEN_COMMAND,
    });
  else if (console.config.hasLogin) steps.push({ text: "Export an operator's or admin's API token as REDLOCK_TOKEN." });
  return steps;
}
