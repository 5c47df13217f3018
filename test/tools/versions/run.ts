import { parseArgs } from "node:util";
import { requireProgram } from "@/lib/setup/programs/find.mjs";
import { programAt, versionOf } from "./server-program";
import { STEPS, tryProgram } from "./try-program";

const USAGE = `npm run versions -- [PATH…]
  tries the console's main job on each of these redis-server or valkey-server programs; without a path on the installed one`;

/** One line of the table. */
interface Row {
  readonly server: string;
  /** Steps that work. */
  readonly working: readonly string[];
}

/**
 * Tries server programs one after the other, prints a line per step, and a table of all at the end.
 *
 * @returns exit code: 0 = everything works, 1 = something does not, 2 = it was asked for something it cannot do
 */
export async function runVersions(argv: readonly string[]): Promise<number> {
  let paths: readonly string[];
  try {
    paths = parseArgs({ args: [...argv], allowPositionals: true }).positionals;
  } catch (error) {
    say(`${reasonOf(error)}\n\n${USAGE}`);
    return 2;
  }
  // The console's messages at its start are of no use here.
  process.env.REDLOCK_LOG_LEVEL ??= "error";
  const calledIn = process.env.INIT_CWD ?? process.cwd();
  const programs = paths.length === 0 ? [requireProgram("redis")] : paths.map((path) => programAt(path, calledIn));
  const rows: Row[] = [];
  for (const program of programs) rows.push(await rowOf(program));
  say(`\n${tableOf(rows)}`);
  return rows.every(({ working }) => working.length === STEPS.length) ? 0 : 1;
}

async function rowOf(program: string): Promise<Row> {
  const working: string[] = [];
  let server = program;
  try {
    const version = await versionOf(program);
    server = `${version.name} ${version.version}`;
    await tryProgram(program, version, (step, trouble) => {
      if (trouble === null) working.push(step);
      say(`${server}, ${step}: ${trouble === null ? "works" : `fails: ${trouble}`}`);
    });
  } catch (error) {
    say(`${server}: cannot be tried: ${reasonOf(error)}`);
  }
  return { server, working };
}

/** In Markdown. */
function tableOf(rows: readonly Row[]): string {
  const head = ["Server", ...STEPS];
  const lines = rows.map(({ server, working }) => [
    server,
    ...STEPS.map((step) => (working.includes(step) ? "works" : "**fails**")),
  ]);
  return [head, head.map(() => "---"), ...lines].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
