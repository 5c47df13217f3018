import { EXIT, type LocalCommand, UsageError } from "../command";

export const password: LocalCommand = {
  summary: "Read a password from standard input, and print its hash for REDLOCK_USERS.",
  async runLocally() {
    const { printPasswordHash } = await import("@/lib/access");
    try {
      await printPasswordHash();
    } catch (error) {
      if (error instanceof Error && error.name === "SetupError") throw new UsageError(error.message);
      throw error;
    }
    return EXIT.done;
  },
};
