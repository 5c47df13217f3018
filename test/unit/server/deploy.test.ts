// The files for containers and systemd: whether they are valid, and agree with the console and with each other.

import { execSync } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { describe, expect, test } from "vitest";
import { parse } from "yaml";
import { readEnvironment } from "@/lib/config";
import { SETTINGS } from "@/lib/config/table";
import { SHELL_TOKEN_COMMAND } from "@/lib/contract";
import { refuseForeignName } from "@/lib/server/http/requests";
import { SOURCES } from "@/lib/setup/build.mjs";
import { findCliProgram } from "@/lib/setup/launcher/program.mjs";
import { copyManuals } from "@/lib/setup/package/manuals.mjs";
import { environmentIn, instructionsIn } from "../../support/console/containerfile";
import { KUBERNETES } from "../../support/console/deployed";
import { quickHash } from "../../support/fakes/quick-hash";
import { readSnippet } from "../../support/manual-snippet";

const FOLDER = "lib/server/deploy";
const read = (name: string) => readFileSync(join(FOLDER, name), "utf8");

interface Service {
  readonly image?: string;
  readonly build?: { readonly context: string; readonly dockerfile: string };
  readonly environment?: Readonly<Record<string, string>>;
  readonly healthcheck?: object;
  readonly ports?: readonly string[];
  readonly volumes?: readonly string[];
  readonly depends_on?: Readonly<Record<string, object>>;
  readonly configs?: readonly { readonly source: string }[];
}

const container = instructionsIn(read("Containerfile"));
const image = environmentIn(container);
const compose: {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: object;
  readonly configs: { readonly prometheus: { readonly content: string } };
} = parse(read("compose.yaml"), { merge: true });
const { services } = compose;
const started = services.console ?? {};

test("the container requires a login, and its port is the one that it checks and exposes", () => {
  const { config, warnings, errors } = readEnvironment(image);
  expect([warnings, errors, config.hasGeneratedAdmin]).toEqual([[], [], true]);
  expect(container.EXPOSE).toEqual([String(config.port)]);
  expect(container.VOLUME).toEqual([config.dataDir]);
  expect(container.USER?.join()).toMatch(/^[1-9]\d*$/);
});

test.for([
  [
    "a checkout is built, even if it has an archive",
    ["lib/setup/main.mjs", "redlock-console-0.10.0.tgz"],
    "run package",
  ],
  ["an installed package is packed", ["redlock-console-0.9.0.tgz"], "pack --ignore-scripts"],
  [
    "the current version's archive is taken from among several",
    ["redlock-console-0.1.0.tgz", "redlock-console-0.10.0.tgz", "redlock-console-0.9.0.tgz"],
    "redlock-console-0.10.0.tgz",
  ],
] as const)("for the image, %s", ([, files, expected], { onTestFinished }) => {
  const cwd = mkdtempSync(join(tmpdir(), "redlock-archives-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, "lib/setup"), { recursive: true });
  for (const file of files) writeFileSync(join(cwd, file), file);
  writeFileSync(join(cwd, "package.json"), JSON.stringify({ type: "module", version: "0.10.0" }));
  const [, script = "false"] = /^RUN (archive=(?:.*\\\n)*.*)/m.exec(read("Containerfile")) ?? [];
  const npm = 'npm() { printf %s "$*" > redlock-console-0.10.0.tgz; }';
  execSync(`${npm}; ${script.replace("/tmp/console.tgz", "chosen")}`, { cwd });
  expect(readFileSync(join(cwd, "chosen"), "utf8")).toBe(expected);
});

test("the Kubernetes objects refer to each other, and to the image's user, port and data folder", () => {
  const { Deployment, Service, PersistentVolumeClaim } = KUBERNETES;
  const { metadata, spec } = Deployment.spec.template;
  const [user, port] = [Number(container.USER?.[0]), Service.spec.ports[0].targetPort];
  const probe = { httpGet: { port } };
  expect(Service.spec.selector).toEqual(metadata.labels);
  expect(spec.securityContext).toMatchObject({ runAsUser: user, fsGroup: user });
  expect(spec.volumes).toContainEqual({
    name: "data",
    persistentVolumeClaim: { claimName: PersistentVolumeClaim.metadata.name },
  });
  expect(spec.containers[0]).toMatchObject({
    ports: [{ name: port, containerPort: Number(image.PORT) }],
    volumeMounts: expect.arrayContaining([{ name: "data", mountPath: image.REDLOCK_DATA_DIR }]),
    startupProbe: probe,
    livenessProbe: probe,
    readinessProbe: probe,
  });
});

test("the build context has the sources of the package, and no data or settings", ({ onTestFinished }) => {
  const [first, ...rules] = readFileSync(".dockerignore", "utf8").match(/^[^#\n].*/gm) ?? [];
  expect([first, rules.pop()]).toEqual(["*", "**/.env*"]);
  const manual = mkdtempSync(join(tmpdir(), "redlock-manual-"));
  onTestFinished(() => rmSync(manual, { recursive: true }));
  copyManuals(".", manual);
  const needed = new Set([...SOURCES, ...readdirSync(manual), "LICENSE", "test/package.json"]);
  expect(rules.toSorted()).toEqual(Array.from(needed, (path) => `!${path}`).toSorted());
});

test("the manual's `docker run` and compose.yaml create the same container, which survives a restart of Docker", () => {
  const { services, volumes } = parse(readFileSync("compose.yaml", "utf8"));
  const { container_name: name, restart, image: tag } = services.console;
  const commands = readFileSync("docs/deployment.md", "utf8").match(/^ *docker run [^`]+/gm) ?? [];
  expect(restart).toBe("unless-stopped");
  expect(commands).toHaveLength(1);
  for (const part of [`--name ${name} `, `--restart ${restart} `, `-v ${volumes.data.name}:/data `, ` ${tag}\n`])
    expect(commands[0]).toContain(part);
});

test("the pod reads the Secret that the manual creates and replaces, and the manifest cannot overwrite it", () => {
  const { name } = KUBERNETES.Deployment.spec.template.spec.containers[0].envFrom[0].secretRef;
  const create = `kubectl create secret generic ${name} --from-env-file ~/redlock-console.env`;
  expect(
    readFileSync("docs/deployment.md", "utf8")
      .match(/^ *kubectl create secret.*/gm)
      ?.map((line) => line.trim()),
  ).toEqual([create, `${create} --dry-run=client -o yaml | kubectl replace -f -`]);
  expect(KUBERNETES.Secret).toBeUndefined();
});

test("the manual mounts the file of single sign-on from the Secret that it creates", () => {
  const { volumeMounts, volumes } = parse(readSnippet("deployment", "volumeMounts").replace(/^-/gm, "  -"));
  const [, path = ""] = /SECRET_FILE=(.*)/.exec(readSnippet("access", "REDLOCK_OIDC_ISSUER")) ?? [];
  expect(volumeMounts).toMatchObject([{ name: volumes[0].name, mountPath: dirname(path) }]);
  expect(readFileSync("docs/deployment.md", "utf8")).toContain(
    `create secret generic ${volumes[0].secret.secretName} --from-file ${basename(path)}=`,
  );
});

test("the pod for restoring has the console's image, user and volumes, and valid settings", () => {
  const { metadata, spec } = parse(read("kubernetes-restore.yaml"));
  const { securityContext, volumes, containers } = KUBERNETES.Deployment.spec.template.spec;
  expect(spec).toMatchObject({ securityContext, volumes });
  for (const field of ["image", "securityContext", "volumeMounts"])
    expect(spec.containers[0][field]).toEqual(containers[0][field]);
  const [{ name, value }] = spec.containers[0].env;
  expect(readEnvironment({ ...image, [name]: value }).errors).toEqual([]);
  expect(readFileSync("docs/backup.md", "utf8")).toContain(`kubectl exec ${metadata.name} -- redlock-console restore`);
});

describe("the compose file", () => {
  const [, users = ""] = /REDLOCK_USERS='(.*)'/.exec(readSnippet("deployment", "export REDLOCK_USERS")) ?? [];
  const REDLOCK_USERS = users.replace("HASH", quickHash("password"));
  const { config, warnings, errors } = readEnvironment({ ...image, ...started.environment, REDLOCK_USERS });

  test("takes its login from the shell, and does not start without one", () => {
    expect(started.environment).toHaveProperty("REDLOCK_USERS", null);
    const { REDLOCK_USERS: _, ...others } = started.environment ?? {};
    expect(readEnvironment({ ...image, ...others }).errors).toEqual([expect.stringContaining("no login")]);
  });

  test("has valid settings, and services for all of its addresses", () => {
    expect([warnings, errors]).toEqual([[], []]);
    const masters = Object.keys(services).filter((name) => name.startsWith("valkey-"));
    expect(config.nodes).toEqual(masters.map((name) => `redis://${name}:6379#${name.at(-1)}`));
    expect(masters).toHaveLength(5);
    const {
      POSTGRES_USER: user,
      POSTGRES_PASSWORD: password,
      POSTGRES_DB: name,
    } = services.postgres?.environment ?? {};
    expect(config.databaseUrl).toBe(`postgres://${user}:${password}@postgres:5432/${name}?sslmode=disable`);
    expect(parse(compose.configs.prometheus.content).scrape_configs[0].static_configs).toEqual([
      { targets: [`console:${config.port}`] },
    ]);
  });

  test.for([
    ["localhost", 200],
    ["127.0.0.1", 200],
    ["other.example", 403],
  ])(
    "of the checkout makes a console without a login answer the host name %s with %i",
    async ([name, status], { onTestFinished }) => {
      const { REDLOCK_ALLOWED_HOSTS: hosts } = parse(readFileSync("compose.yaml", "utf8")).services.console.environment;
      const REDLOCK_ALLOWED_HOSTS = /:-(.*)\}/.exec(hosts)?.[1];
      const { config } = readEnvironment({ ...image, REDLOCK_ALLOW_INSECURE: "1", REDLOCK_ALLOWED_HOSTS });
      const server = createServer(
        (request, response) => refuseForeignName(request, response, config) || response.end(),
      );
      onTestFinished(() => void server.close());
      await once(server.listen(0, "127.0.0.1"), "listening");
      const { port } = server.address() as AddressInfo;
      const [response] = await once(
        get({ host: "127.0.0.1", port, agent: false, headers: { host: `${name}:3000` } }),
        "response",
      );
      expect(response.resume().statusCode).toBe(status);
    },
  );

  test("waits for PostgreSQL's port, and allows for a slow first start", () => {
    expect(services.postgres?.healthcheck).toMatchObject({
      test: expect.stringContaining("--host 127.0.0.1"),
      start_period: expect.stringMatching(/^[1-9]m$/),
    });
  });

  test("makes Prometheus load the alert rules", () => {
    const [target] = parse(compose.configs.prometheus.content).rule_files;
    expect(services.prometheus?.configs).toContainEqual({ source: "prometheus-rules", target });
  });

  test("names only volumes, files and services that exist, and publishes ports to this machine only", () => {
    const all = Object.values(services);
    const volumes = all.flatMap((service) => service.volumes ?? []).map((volume) => volume.split(":")[0]);
    expect(volumes.toSorted()).toEqual(Object.keys(compose.volumes).toSorted());
    for (const { depends_on: needed = {} } of all)
      expect(Object.keys(services)).toEqual(expect.arrayContaining(Object.keys(needed)));
    for (const port of all.flatMap(({ ports = [] }) => ports)) expect(port).toMatch(/^127\.0\.0\.1:(\d+):\1$/);
    const root = resolve(FOLDER, started.build?.context ?? "");
    expect(existsSync(join(root, started.build?.dockerfile ?? "none"))).toBe(true);
    expect(started.volumes).toEqual([`console:${config.dataDir}`]);
    expect(started.ports).toEqual([`127.0.0.1:${config.port}:${config.port}`]);
  });
});

test("the printed commands name a program that exists where there is no npx", ({ onTestFinished }) => {
  const bin = mkdtempSync(join(tmpdir(), "redlock-bin-"));
  onTestFinished(() => rmSync(bin, { recursive: true }));
  const [script = ""] = JSON.parse(container.ENTRYPOINT?.[0] ?? "[]");
  expect(read("Containerfile")).toContain(`RUN ln -s ${script} /usr/local/bin/`);
  expect(findCliProgram(bin, script)).toBe(script);
  expect(findCliProgram(bin, "/my apps/console")).toBe("'/my apps/console'");
  writeFileSync(join(bin, "redlock-console"), "", { mode: 0o755 });
  expect(findCliProgram(bin, script)).toBe("redlock-console");
  writeFileSync(join(bin, "npx"), "", { mode: 0o755 });
  expect(findCliProgram(bin, script)).toBe("npx --no-install redlock-console");
});

test("no command in the manual has a secret among its arguments, and the unit has none in `Environment=`", () => {
  const secrets = SETTINGS.filter(({ secret }) => secret).map(({ variable }) => variable);
  const exposed = new RegExp(`(-e |Environment=)"?(PGPASSWORD|${secrets.join("|")})=|curl .*Bearer`);
  const pages = readdirSync("docs").flatMap((name) => (name.endsWith(".md") ? [join("docs", name)] : []));
  const files = ["README.md", "CHANGELOG.md", join(FOLDER, "redlock-console.service"), ...pages];
  const lines = files.flatMap((file) => readFileSync(file, "utf8").split("\n"));
  expect(lines.filter((line) => exposed.test(line))).toEqual([]);
});

test("the manual's token command works for a user without a passwd entry", ({ onTestFinished }) => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-user-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const preload = join(folder, "no-user.cjs");
  writeFileSync(preload, 'require("node:os").userInfo = () => { throw new Error("ENOENT"); };');
  expect(readFileSync("docs/emergency.md", "utf8")).toContain(SHELL_TOKEN_COMMAND.replace("; export", "\nexport"));
  const env = { ...process.env, NODE_OPTIONS: `--require "${preload}"` };
  const REDLOCK_TOKENS = execSync(`${SHELL_TOKEN_COMMAND}; echo "$REDLOCK_TOKENS"`, { env, encoding: "utf8" });
  const { config, errors } = readEnvironment({ REDLOCK_TOKENS });
  expect([errors, config.tokens]).toMatchObject([[], [{ name: `uid-${process.getuid?.()}`, role: "operator" }]]);
});

test("deleting what kubernetes.yaml lists keeps the data volume", () => {
  expect(read("kubernetes.yaml").match(/^kind: .*/gm)).toEqual(["kind: Deployment", "kind: Service"]);
});
