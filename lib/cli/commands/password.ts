import { EXIT, type LocalCommand, UsageError } from "../command";

export const password: LocalCommand = {
  summary: "Read a password from standard input, and print its hash for REDLOCK_USERS.",
  async runLocally() {
    const { hashPassword, readPassword } = await import("@/lib/access");
    const text = await readPassword();
    if (text === "") throw new UsageError("Write a password to standard input.");
    console.log(await hashPassword(text));
    return EXIT.done;
  },
};
