/** Prints a line. */
export function say(text: string): void {
  process.stdout.write(`${text}\n`);
}

/**
 * Runs a command of several minutes.
 *
 * @param parse throws when the arguments are wrong
 * @param run gets a signal that is aborted when the command is broken off
 * @returns exit code; 2 when the arguments are wrong
 */
export async function runCommand<Asked>(
  { parse, usage }: { readonly parse: () => Asked; readonly usage: string },
  run: (asked: Asked, signal: AbortSignal) => Promise<number>,
): Promise<number> {
  let asked: Asked;
  try {
    asked = parse();
  } catch (error) {
    say(`${error instanceof Error ? error.message : error}\n\n${usage}`);
    return 2;
  }
  const broken = new AbortController();
  const onSignal = (): void => broken.abort(new Error("broken off by a signal"));
  process.once("SIGINT", onSignal).once("SIGTERM", onSignal);
  try {
    return await run(asked, broken.signal);
  } finally {
    process.off("SIGINT", onSignal).off("SIGTERM", onSignal);
  }
}

/** The value of an argument. @throws RangeError that names the argument */
export function wholeNumber(
  name: string,
  value: string | undefined,
  { fallback, least, most }: { readonly fallback: number; readonly least: number; readonly most: number },
): number {
  const number = value === undefined ? fallback : Number(value);
  if (Number.isInteger(number) && number >= least && number <= most) return number;
  throw new RangeError(`--${name} must be an integer from ${least} to ${most}, got ${value}`);
}

/** As `wholeNumber`, for one of several names. */
export function oneOf<Name extends string>(option: string, value: string, names: readonly Name[]): Name {
  const found = names.find((name) => name === value);
  if (found === undefined) throw new RangeError(`--${option} must be one of ${names.join(", ")}, got ${value}`);
  return found;
}
