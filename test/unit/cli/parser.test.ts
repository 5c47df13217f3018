import { expect, test } from "vitest";
import { COMMANDS } from "@/lib/cli/program/commands";
import { parseArguments } from "@/lib/cli/program/parser";
import { FLAGS } from "@/lib/config";

const parse = (line: string) => parseArguments(line.split(" "));

test("every setting of the console is a flag without a command, before it and after it", async () => {
  const own = FLAGS.filter(({ name }) => name !== "url");
  const flags = own.map(({ name, value }) => (value ? `--${name} 1` : `--${name}`)).join(" ");
  const settings = Object.fromEntries(own.map(({ variable }) => [variable, "1"]));
  expect(await parse(flags)).toEqual({ kind: "serve", settings });
  for (const line of [`${flags} backup file`, `backup ${flags} file`])
    expect(await parse(line)).toMatchObject({ name: "backup", words: ["file"], settings });
});

test.each([
  ["--read-only list", { name: "list", settings: { REDLOCK_READ_ONLY: "1" } }],
  ["--read-only=0 --no-lab", { kind: "serve", settings: { REDLOCK_READ_ONLY: "0", REDLOCK_LAB: "0" } }],
  ["--environment list", { kind: "serve", settings: { REDLOCK_ENVIRONMENT: "list" } }],
  ["--oidc-client-secret -abc", { kind: "serve", settings: { REDLOCK_OIDC_CLIENT_SECRET: "-abc" } }],
  ["--json show help", { name: "show", words: ["help"], values: { json: true } }],
  ["bootstrap --no-lock-is-held", { values: { "no-lock-is-held": true } }],
  ["run --lock a -- job --no-lab --help --", { rest: ["job", "--no-lab", "--help", "--"] }],
  ["--port 1 -h", { kind: "print" }],
  ["help run", { text: expect.stringContaining("--grace") }],
  ["-v", { kind: "version" }],
])("parses %s", async (line, request) => expect(await parse(line)).toMatchObject(request));

test("bootstrap is not confirmed by default", async () =>
  expect(await parse("bootstrap")).toHaveProperty("values", {}));

test.each(["release a --token -", "--token - extend a"])(
  "%s passes the lock's token, not the API token",
  async (line) => {
    expect(await parse(line)).toHaveProperty("settings", {});
    expect(await parse(line)).toHaveProperty("values", { token: "-" });
  },
);

test.each([
  ["--prot=SECRET", 1, "Did you mean --port?"],
  ["--no-nodes", 1, "Unknown option --no-nodes"],
  ["--constructor", 1, "Unknown option --constructor"],
  ["--nodes", 1, "--nodes needs a value"],
  ["--nodes=", 1, "--nodes is empty"],
  ["--nodes --read-only", 1, "--nodes needs a value"],
  ["--port 1 --port 2", 1, "given twice"],
  ["--read-only no", 1, "Use = to pass a value"],
  ["--port 4000 redis://:SECRET@a", 1, "Unknown command"],
  ["--cluster a", 1, "needs a command"],
  ["--url http://127.0.0.1", 1, "needs a command"],
  ["-- x", 1, "Only run"],
  ["lst", 2, "Did you mean list"],
  ["--nodes= show a", 2, "--nodes is empty"],
  ["--token SECRET list --token other", 2, "given twice"],
  ["list -pSECRET", 2, "Unknown option -p"],
  ["--ttl 1s acquire a", 2, "must follow"],
  ["revoke a --yes=no", 2, "Invalid use of --yes"],
  ["revoke a --yes --reason --dry-run", 2, "--reason needs a value"],
])("refuses %s with exit code %i, without repeating values", async (line, exitCode, message) => {
  const result = await parse(line);
  expect(result).toEqual({ kind: "invalid", exitCode, message: expect.stringContaining(message) });
  expect(JSON.stringify(result)).not.toContain("SECRET");
});

test("the help names the variable of every setting", async () => {
  const help = JSON.stringify(await parse("help settings"));
  expect(FLAGS.filter(({ variable }) => !help.includes(`(${variable})`))).toEqual([]);
});

test("the help names every command on one screen, and every help fits 100 columns", async () => {
  const read = async (line: string) => ((await parse(line)) as { text: string }).text;
  expect((await read("--help")).split("\n").length).toBeLessThanOrEqual(40);
  const listed = (await read("--help")).match(/(?<=^ {2}(?:[\w-]+, )*)[\w-]+/gm);
  expect(listed).toEqual(expect.arrayContaining(Object.keys(COMMANDS)));
  const topics = ["--help", "help settings", ...Object.keys(COMMANDS).map((name) => `help ${name}`)];
  const lines = (await Promise.all(topics.map(read))).flatMap((text) => text.split("\n"));
  expect(lines.filter(({ length }) => length > 100)).toEqual([]);
});
