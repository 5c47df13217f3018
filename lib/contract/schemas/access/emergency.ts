import * as z from "zod";

/** Creates an API token that only commands in the same shell accept. A container's user may have no name. */
export const SHELL_TOKEN_COMMAND =
  `export REDLOCK_TOKEN=$(node -p 'crypto.randomUUID()'); ` +
  `export REDLOCK_TOKENS=$(node -p 'let name="uid-"+process.getuid?.();try{name=os.userInfo().username}catch{};JSON.stringify([{name,role:"operator",sha256:require("crypto").createHash("sha256").update(process.env.REDLOCK_TOKEN).digest("hex")}])')`;

/** Whether the CLI needs that command, because no configured token may change a lock. */
export function needsShellToken(config: {
  readonly hasLogin: boolean;
  readonly tokens: readonly { readonly role: string }[];
}): boolean {
  return config.hasLogin && config.tokens.every(({ role }) => role === "viewer");
}

/** The error details of a force-expire that was refused because the audit log is unavailable. */
export const emergencyOfferSchema = z.strictObject({
  /** The error message without the steps. */
  refusal: z.string(),
  emergencyCommand: z.string(),
  /** Shows the lock, with the same cluster and flags. */
  checkCommand: z.string(),
  prerequisites: z.array(z.strictObject({ text: z.string(), command: z.string().optional() })),
});
export type EmergencyOffer = z.output<typeof emergencyOfferSchema>;
