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
export const emergencyOfferSchema = z
  .strictObject({
    refusal: z.string().describe("The error message without the steps."),
    emergencyCommand: z
      .string()
      .describe("Shell command that force-expires the lock while the audit log is unavailable."),
    checkCommand: z.string().describe("Shell command that shows the lock, to check its holder first."),
    prerequisites: z
      .array(
        z.strictObject({
          text: z.string(),
          command: z.string().optional().describe("Shell command for the step, if it has one."),
        }),
      )
      .describe("What to do before running the commands."),
  })
  .meta({ title: "EmergencyOffer" });
export type EmergencyOffer = z.output<typeof emergencyOfferSchema>;
