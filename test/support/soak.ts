/** How much of a test to run, such as how many random schedules, by the folder of the file that imports it. */
export function runs(short: number, long: number): number {
  if (process.env.TEST_FOLDER === "ci") return Math.max(short, Math.round(long / 10));
  return process.env.TEST_FOLDER === "soak" ? long : short;
}
