import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import {
  getInvocation,
  listIgnoredLines,
  listSettings,
  readSettings,
  setFlags,
  setLauncherDefaults,
  settingsLines,
} from "@/lib/config";

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "redlock-settings-"));
});
afterEach(() => {
  rmSync(folder, { recursive: true });
  setFlags({});
  setLauncherDefaults(undefined);
});

const THREE = ["redis://a:1#eu", "redis://b:1#us", "redis://c:1#ap"];
const write = (text: string | Buffer, name = ".env") => writeFileSync(join(folder, name), text);
const read = (env: Record<string, string> = {}) => readSettings(folder, env);

describe("`.env`", () => {
  const list = THREE.join(",");
  test.each([
    ["without quotes", `REDLOCK_NODES=${list}`],
    ["in quotes", `REDLOCK_NODES="${list}"`],
    ["in single quotes, with a comma behind", `REDLOCK_NODES='${list}',`],
    ["in quotes of a word processor", `REDLOCK_NODES=“${list}”`],
    ["in German quotes", `REDLOCK_NODES=„${list}“`],
    ["with a comment", `# the masters\nREDLOCK_NODES=${list} # three of them`],
    ["exported, with spaces", `  export REDLOCK_NODES = ${list}  ;`],
    ["with no-break spaces", `REDLOCK_NODES\u00a0=\u00a0${THREE.join("\u00a0")}\u200b`],
    ["in small letters", `redlock_nodes=${list}`],
    ["in capital letters", `REDLOCK_NODES=${THREE.join(",").replaceAll("redis", "Redis")}`],
    ["as YAML", `REDLOCK_NODES: ${list}`],
    ["on several lines", `REDLOCK_NODES="\n  ${THREE.join("\n  ")}\n"`],
    ["as a JSON list", `REDLOCK_NODES=${JSON.stringify(THREE)}`],
    ["each in quotes", `REDLOCK_NODES="${THREE.join('", "')}"`],
    ["with semicolons", `REDLOCK_NODES=${THREE.join(";")}`],
    ["with lines of Windows", `PORT=1\r\nREDLOCK_NODES=${list}\r\n`],
    ["with a byte-order mark", `\ufeffREDLOCK_NODES=${list}`],
    ["from another variable", `A=a:1\nREDLOCK_NODES=redis://$\{A}#eu,${THREE.slice(1)}`],
    ["from a variable in quotes", `A="a:1" # eu\nREDLOCK_NODES=redis://$A#eu,${THREE.slice(1)}`],
    ["from what stands for a variable that is not set", `REDLOCK_NODES=redis://$\{A:-a:1}#eu,${THREE.slice(1)}`],
    ["with line ends written \\n", `REDLOCK_NODES="${THREE.join("\\n")}"`],
    ["on several lines, each with a comment", `REDLOCK_NODES="\n${THREE.join(" # one\n")}\n # redis://d:1\n"`],
  ])("has three masters %s", (_, text) => {
    write(text);
    const { config, errors } = read();
    expect([errors, config.nodes?.map((url) => url.toLowerCase())]).toEqual([[], THREE]);
  });

  test("is also for other programs: what is odd in their lines refuses nothing", () => {
    write(`[app]\n; old\nA=1\nA=2\nB=$\{C}\nD={\n  x\n}\n\nPORT=4000#ours\nREDLOCK_LAB=0#none`);
    expect(read()).toMatchObject({ errors: [], config: { port: 4000, lab: false } });
    write(`A=$\{B}\nREDLOCK_NODES=redis://:$\{A}@a`);
    expect(read().errors).toEqual([expect.stringContaining(`line 1: $\{B} is not set`)]);
  });

  test("keeps a dollar sign in a password", () => {
    write("REDLOCK_NODES=redis://:a$b@a");
    expect(read()).toMatchObject({ errors: [], config: { nodes: ["redis://:a$b@a"] } });
  });

  test("in UTF-16 is refused, with the fix", () => {
    write(Buffer.from(`\ufeffREDLOCK_NODES=${list}\r\n`, "utf16le"));
    expect(read().errors).toEqual([expect.stringContaining("save it as UTF-8")]);
  });

  test.each([
    [
      "labels behind a space, which would begin a comment",
      "REDLOCK_NODES=redis://a #eu,redis://b #us",
      "starts a comment",
    ],
    [
      "a list that goes on without quotes",
      "REDLOCK_NODES=redis://a,\n  redis://b",
      ".env, line 2: expected NAME=value",
    ],
    ["a quote that is not closed", 'REDLOCK_ENVIRONMENT="production\nPORT="1"', "an unmatched quote"],
    ["the same name twice", "REDLOCK_NODES=redis://a\nREDLOCK_NODES=redis://b", "line 2: REDLOCK_NODES is set twice"],
    ["a variable that is not set", `REDLOCK_NODES=redis://:$\{PASSWORD}@a`, "{PASSWORD} is not set"],
  ])("is refused with %s", (_, text, sentence) => {
    write(text);
    expect(read().errors.join("\n")).toContain(sentence);
  });

  test("counts for PORT and HOST too, and less than the environment and `.env.local`", () => {
    write("PORT=4000\nHOST=localhost\nREDLOCK_LAB=0\nREDLOCK_NODES_FILE=/not/there");
    write("PORT=4001\nREDLOCK_LAB=1", ".env.local");
    const settings = read({ PORT: "4002", REDLOCK_NODES: "redis://a" });
    expect(settings.config).toMatchObject({ port: 4002, host: "localhost", lab: true, nodes: ["redis://a"] });
    expect(settings.errors).toEqual([]);
    expect(settingsLines(settings).slice(-3)).toEqual([
      "# set in the environment: PORT, REDLOCK_NODES",
      "# set in .env.local: REDLOCK_LAB",
      "# set in .env: HOST",
    ]);
  });

  test("can be another file, which must exist", () => {
    write("PORT=4000");
    write("PORT=4001", "other");
    expect(read({ REDLOCK_ENV_FILE: "other" }).config.port).toBe(4001);
    expect(read({ REDLOCK_ENV_FILE: "missing" }).errors).toEqual([
      expect.stringMatching(/^\/.*\/missing cannot be read \(ENOENT: no such file; check the path\)\.$/),
    ]);
  });

  test("files of one mode count in that mode, before .env and after .env.local", () => {
    write("REDLOCK_READ_ONLY=1\nPORT=3001", ".env.production");
    write("PORT=3002", ".env.development");
    write("REDLOCK_READ_ONLY=0\nPORT=3000\nREDLOCK_LAB=0", ".env");
    expect(read().config).toMatchObject({ readOnly: true, port: 3001, lab: false });
    expect(read({ NODE_ENV: "development" }).config).toMatchObject({ readOnly: false, port: 3002, lab: false });
    write("PORT=3003", ".env.local");
    expect(read().config.port).toBe(3003);
  });
});

test("a folder named .env, as Python makes it, is no file of settings", () => {
  mkdirSync(join(folder, ".env"));
  expect(read().errors).toEqual([]);
});

test("precedence is flag, environment, file, default, and the listing names the source", () => {
  write("PORT=1\nREDLOCK_LAB=1\nREDLOCK_RETENTION=2d", "chosen");
  setFlags({ PORT: "3", REDLOCK_ENV_FILE: "chosen", REDLOCK_TOKEN: "s3cret" });
  const settings = read({ PORT: "2", REDLOCK_LAB: "0", REDLOCK_ENV_FILE: "missing", REDLOCK_TOKEN_FILE: "missing" });
  expect(settings.errors).toEqual([]);
  expect(listSettings(settings)).toEqual(
    expect.arrayContaining([
      { name: "PORT", value: "3", source: "the command line" },
      { name: "REDLOCK_TOKEN", value: "***", source: "the command line" },
      { name: "REDLOCK_LAB", value: "0", source: "the environment" },
      { name: "REDLOCK_RETENTION", value: "2d", source: "chosen" },
      { name: "REDLOCK_GUARD", value: "full", source: "default" },
    ]),
  );
});

test("the listing tells a cluster's own settings from inherited ones, without secrets", () => {
  const listed = listSettings(
    read({
      REDLOCK_CLUSTERS: '[{"id":"eu","nodes":["redis://:s3cret@a"]}]',
      REDLOCK_READ_ONLY: "1",
      REDLOCK_OIDC_CLIENT_SECRET: "s3cret",
    }),
  );
  expect(listed).toContainEqual({
    name: "REDLOCK_NODES",
    value: "redis://***@a",
    cluster: "eu",
    source: "REDLOCK_CLUSTERS",
  });
  expect(listed).toContainEqual({ name: "REDLOCK_READ_ONLY", value: "1", cluster: "eu", source: "the environment" });
  expect(JSON.stringify(listed)).not.toContain("s3cret");
});

test("an installed console has its own data folder, and takes PORT only from a file that was named", () => {
  setLauncherDefaults({ dataDir: "/var/console", program: "npx --no-install redlock-console" });
  write("PORT=4000");
  expect(read().config).toMatchObject({ port: 3000, dataDir: "/var/console" });
  expect(read({ REDLOCK_ENV_FILE: ".env", REDLOCK_DATA_DIR: "/mine" }).config).toMatchObject({
    port: 4000,
    dataDir: "/mine",
  });
});

describe("`config` names the lines that an installed console ignores", () => {
  beforeEach(() => setLauncherDefaults({ dataDir: "/var/console", program: "npx --no-install redlock-console" }));

  test("HOST and PORT, with a way to see the service's values", () => {
    write("HOST=0.0.0.0\nPORT=4000\nREDLOCK_ALLOW_INSECURE=1");
    expect(listIgnoredLines(folder, {})).toEqual([
      expect.stringMatching(/^HOST in .env is ignored .*systemd service.* --env-file .env/),
      expect.stringMatching(/^PORT in .env is ignored/),
    ]);
    setFlags({ REDLOCK_ENV_FILE: ".env" });
    expect([read().config.host, listIgnoredLines(folder, {})]).toEqual(["0.0.0.0", []]);
  });

  test.each([{}, { REDLOCK_ENV_FILE: ".env" }])("variables of libraries, without their values: %j", (env) => {
    write("PGPASSWORD=S3CRET\nPGSSLMODE=require\nOTEL_EXPORTER_OTLP_HEADERS=key=S3CRET\nNODE_ENV=test\nOTHER=1");
    const warnings = listIgnoredLines(folder, env);
    expect(warnings).toEqual([
      expect.stringMatching(/^PGPASSWORD .*REDLOCK_DATABASE_URL/),
      expect.stringMatching(/^PGSSLMODE .*REDLOCK_DATABASE_URL/),
      expect.stringMatching(/^OTEL_EXPORTER_OTLP_HEADERS .*redlock-console-process.env/),
    ]);
    expect(warnings.join()).not.toContain("S3CRET");
  });

  test("but no line that takes effect through the environment or another setting", () => {
    write("PORT=4000\nNODE_OPTIONS='-a'\nPGPASSWORD=x\nREDLOCK_DATABASE_URL=postgres://ann:$PGPASSWORD@db/locks");
    expect(listIgnoredLines(folder, { PORT: "4000", NODE_OPTIONS: "-a" })).toEqual([]);
  });
});

test.each([
  [
    "HTTPS_PROXY=http://old\nHTTPS_PROXY=http://new",
    { httpsProxy: "http://new" },
    ["line 2: HTTPS_PROXY is set twice"],
  ],
  ["no_proxy=a\nno_proxy=$no_proxy,b", { noProxy: "a,b" }, ["line 2: no_proxy is set twice"]],
  [`OTHER=\${UNSET}\nhttp_proxy=$OTHER`, { httpProxy: `\${UNSET}` }, ["is not set"]],
  ["NO_PROXY=a,\n  redlock.example.com", { noProxy: "a" }, ["line 2: ignored"]],
  ['HTTP_PROXY="http://proxy', { httpProxy: '"http://proxy' }, []],
])("a mistake in a proxy variable does not stop the console: %j", (text, config, warnings) => {
  write(`${text}\nPORT=4000\n`);
  expect(read()).toMatchObject({
    errors: [],
    config: { ...config, port: 4000 },
    warnings: warnings.map((warning) => expect.stringContaining(warning)),
  });
});

test.each([
  ["REDLOCK_NODES", "redis://a:1,sentinel://S3CRET@b:1/name"],
  ["REDLOCK_NODES", "redis://a:1?password=S3CRET"],
  ["REDLOCK_DATABASE_URL", "postgres://ann@company:S3CRET@db/locks"],
  ["REDLOCK_CLUSTERS", '[{"id":"eu","nodes":["redis://:S3CRET@a"]}]'],
  ["REDLOCK_PASSWORD_FILE", "S3CRET"],
  ["REDLOCK_TOKEN", "S3CRET"],
])("a suggested command does not show %s=%s", (variable, value) => {
  setFlags({ [variable]: value });
  expect(getInvocation({ [variable]: "overridden", REDLOCK_DATA_DIR: "/data", PORT: "1" })).toMatchObject({
    flags: [{ value: null }],
    variables: ["REDLOCK_DATA_DIR"],
  });
});
