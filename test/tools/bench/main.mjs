// `npm run bench -- NAME [--json FILE] [--readme] [--beside FOLDER] [more]`: bundles test/tools/bench/NAME.ts, since Node cannot load its TypeScript,
// and runs it. `--readme` writes the main figures into one of PAGES. `--beside` runs the
// same benchmark of another checkout first, and prints both.

import { execFileSync } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { cpus, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { markedText, writeMarkedText } from "../../support/marked-text.mjs";
import { ROOT, runBundled } from "../../support/run-bundled.mjs";
import { markdownOf } from "./markdown.mjs";
import { publishedOf } from "./published.mjs";

const here = join(ROOT, "test/tools/bench");
const PAGES = [join(ROOT, "docs/benchmarks.md"), join(here, "README.md")];

/** @param {string} name of a benchmark @returns {string} the page with its figures, or the manual's if none has them */
function findPage(name) {
  return PAGES.find((page) => readFileSync(page, "utf8").includes(`<!-- ${name}:begin -->`)) ?? PAGES[0];
}

/** Removes an option with its value from `words`. @returns the value; null without the option, undefined without a value */
function takeOption(words, option) {
  const at = words.indexOf(option);
  return at < 0 ? null : words.splice(at, 2)[1];
}

/** @returns the values of the options above, and what is left of the words after `npm run bench --` */
function askedFor(given) {
  const isForReadme = given.includes("--readme");
  const words = given.filter((word) => word !== "--readme");
  const [file, beside] = [takeOption(words, "--json"), takeOption(words, "--beside")];
  const names = readdirSync(here).filter((file) => file.endsWith(".ts"));
  const known = names.map((file) => file.slice(0, -".ts".length));
  const [name, ...rest] = words;
  if (file === undefined || beside === undefined || name === undefined || !existsSync(join(here, `${name}.ts`))) {
    const usage = "Usage: npm run bench -- NAME [--json FILE] [--readme] [--beside FOLDER] [options]";
    process.stderr.write(`${usage}. Names: ${known.join(", ")}\n`);
    process.exit(1);
  }
  return { name, file, beside, rest, isForReadme };
}

/** Runs the same benchmark in another checkout, whose packages are installed. @returns its rows */
function rowsBeside(folder, name, rest) {
  const own = mkdtempSync(join(tmpdir(), "redlock-bench-"));
  try {
    const json = join(own, "rows.json");
    const words = ["lib/setup/main.mjs", "bench", name, ...rest, "--json", json];
    execFileSync(process.execPath, words, { cwd: folder, stdio: ["ignore", "ignore", "inherit"] });
    return JSON.parse(readFileSync(json, "utf8")).rows;
  } finally {
    rmSync(own, { recursive: true, force: true });
  }
}

function machine() {
  const [first] = cpus();
  return { cpus: cpus().length, model: first?.model ?? "unknown", memoryGb: Math.round(totalmem() / 2 ** 30) };
}

/** Of the server, and of every client that is measured. */
function versions() {
  const server = execFileSync("redis-server", ["--version"], { encoding: "utf8" });
  const clients = ["ioredis", "redlock-5", "redlock-4", "@sesamecare-oss/redlock", "@redis-kit/lock"].map((name) => {
    const { version } = JSON.parse(readFileSync(join(ROOT, "node_modules", name, "package.json"), "utf8"));
    return [name, version];
  });
  return {
    node: process.version,
    redis: /v=(\S+)/.exec(server)?.[1] ?? "unknown",
    ...Object.fromEntries(clients),
  };
}

/** Where and with what it was measured, in a line: of the clients only those that were. */
function placeOf({ machine: { cpus: count, model }, versions: used, rows }) {
  const isUsed = ([program]) =>
    ["node", "redis", "ioredis"].includes(program) || rows.some(({ subject }) => subject && program.includes(subject));
  const programs = Object.entries(used)
    .filter(isUsed)
    .map(([program, version]) => `${program} ${String(version).replace(/^v/, "")}`);
  return `${count} cores (${model}), ${programs.join(", ")}`;
}

/** Puts the rows between the marks with the benchmark's name, with what they were measured on. */
function writeReadme(result, rest) {
  const { name, rows } = result;
  const words = rest.length === 0 ? "" : `With \`${rest.join(" ")}\`, `;
  writeMarkedText(findPage(name), {
    [name]: `${words}${placeOf(result)}:\n\n${publishedOf(name, rows)}`,
  });
}

const { name, file, beside, rest, isForReadme } = askedFor(process.argv.slice(2));
// A benchmark without a place on the page fails now, not after a long run.
if (isForReadme && beside !== null) throw new Error("--readme is for this checkout alone: leave out --beside.");
if (isForReadme) markedText(readFileSync(findPage(name), "utf8"), name);
await runBundled({ [name]: `test/tools/bench/${name}.ts` }, async ({ run }) => {
  const before = beside === null ? [] : rowsBeside(beside, name, rest).map((row) => ({ checkout: beside, ...row }));
  const rows = await run(rest);
  const own = beside === null ? rows : rows.map((row) => ({ checkout: "this one", ...row }));
  const result = { name, machine: machine(), versions: versions(), rows: [...before, ...own] };
  process.stdout.write(`\n${placeOf(result)}\n\n${markdownOf(result.rows)}\n`);
  if (isForReadme) writeReadme(result, rest);
  if (file !== null) writeFileSync(file, `${JSON.stringify(result, null, 2)}\n`);
});
