/** Matched by name, because `Host.prepare` and the Next build throw classes from outside this bundle. */
const EXPECTED_ERRORS = ["SetupError", "BootError"];

/** Prints an error, with a stack trace only if it is a bug. */
export function printError(error: unknown): void {
  const { name = "", message } = (error ?? {}) as Partial<Error>;
  if (EXPECTED_ERRORS.includes(name)) console.error(`\n${message}`);
  else console.error("\nUnexpected error. Please report it:\n", error);
}
