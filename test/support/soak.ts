/** How much of a test to run, such as how many random schedules: `short` in `npm test`, `long` when a file in test/ci or test/soak imports it. */
export function runs(short: number, long: number): number {
  return process.env.LONG_TESTS === "1" ? long : short;
}
