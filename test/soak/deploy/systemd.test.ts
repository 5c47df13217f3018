// The manual's own commands, under the supplied unit.

import { expect, type TestContext, test } from "vitest";
import { makePackages } from "../../support/console/packages";
import { readSnippet } from "../../support/manual-snippet";
import { bootDebian, CACHE, cacheDependencies, onHost, type Shell, TRIAL_MS_MAX } from "./debian";
import {
  acquire,
  createRole,
  DATABASE_URL,
  expectAudited,
  forceExpireDuringOutage,
  logIn,
  PASSWORD,
  readConfirmation,
} from "./operator";

const SETTINGS = "/etc/redlock-console.env";
const PROCESS_SETTINGS = "/etc/redlock-console-process.env";
const DATA = "/var/lib/redlock-console";
const FIND_FOREIGN = `find ${DATA}/ ! -user redlock-console`;

async function bootWithPackage(context: TestContext, ...parts: "released"[]) {
  const { folder, inside } = await bootDebian(context, ...parts);
  const root = `${folder}/root`;
  const archive = (await makePackages()).console;
  await onHost(`cp "${archive}" ${root}/root/`);
  await cacheDependencies(root, archive);
  const inInstallation: Shell = (script) => inside(`cd /opt/redlock-console\n${script}`);
  return { root, inside, inInstallation };
}

async function addSettings(shell: Shell): Promise<void> {
  const hash = await shell(`echo ${PASSWORD} | npx --no-install redlock-console password`);
  const settings = readSnippet("deployment", "6379\n   REDLOCK_USERS='").replace("HASH", hash);
  await shell(`cat >>${SETTINGS} <<'END'\n${settings}END`);
}

/** Version 0.6, with one action in its audit log. */
async function bootWithDynamicUser(context: TestContext, configure?: (inside: Shell) => Promise<void>) {
  const { root, inside, inInstallation } = await bootWithPackage(context, "released");
  await onHost(`cp "${CACHE}/released.tgz" ${root}/root/`);
  await cacheDependencies(root, `${CACHE}/released.tgz`);
  await inside(`npm install --prefix /opt/redlock-console ./released.tgz; install -m 600 /dev/null ${SETTINGS}`);
  await addSettings(inInstallation);
  await configure?.(inside);
  await inInstallation(`cp node_modules/redlock-console/lib/server/deploy/*.service /etc/systemd/system/
    systemctl enable --now redlock-console`);
  await logIn(inside);
  await acquire(inside, "orders:before");
  return { inside, inInstallation };
}

/** The secrets that another local user finds in the unit, the processes, the journal and the settings files. */
async function findExposed(inside: Shell, secrets: readonly string[]): Promise<string[]> {
  await inside(`runuser -u nobody -- sh -c 'systemctl show redlock-console; systemctl cat redlock-console
    journalctl -u redlock-console; cat /proc/[0-9]*/cmdline /proc/[0-9]*/environ /etc/redlock-console*' >seen 2>&1 || true
    grep -qa ^MainPID= seen`);
  const found = await inside(`grep -aoE '${secrets.join("|")}' seen || true`);
  return secrets.filter((secret) => found.includes(secret));
}

test("a new service keeps every action through damage and an outage", { timeout: TRIAL_MS_MAX }, async (context) => {
  const { inside, inInstallation } = await bootWithPackage(context);
  await inside(readSnippet("deployment", "useradd"));
  await addSettings(inInstallation);
  await inside(readSnippet("deployment", "enable --now"));
  expect(await inside("systemd-analyze verify redlock-console.service")).toBe("");
  await logIn(inside);
  await acquire(inside, "orders:1");
  const withoutSettings = "cd /root; /opt/redlock-console/node_modules/.bin/redlock-console backup x.db 2>&1 || true";
  expect(await inside(withoutSettings)).toContain("This machine has a console service");
  const elsewhere = await inside(`${readSnippet("emergency", "REDLOCK_TOKENS")}
    /opt/redlock-console/node_modules/.bin/redlock-console force-expire orders:1 --reason "by root" \\
      ${await readConfirmation(inside, "orders:1")} --env-file ${SETTINGS}`);
  expect(elsewhere).not.toContain("Created");
  await expectAudited(inside, "by root");

  expect(await inInstallation(readSnippet("backup", "backup locks.db"))).toContain(
    `Backed up SQLite database ${DATA}/`,
  );
  await inside(`systemctl stop redlock-console; echo damaged >${DATA}/console.db; systemctl start redlock-console`);
  await expect.poll(() => inside("journalctl -u redlock-console"), { interval: 500 }).toContain("is damaged");
  await inInstallation(readSnippet("backup", "systemctl stop"));
  await logIn(inside);
  await expectAudited(inside, "by root");

  await createRole(inside);
  const moved = await inInstallation(`echo REDLOCK_DATABASE_URL=${DATABASE_URL} >>${SETTINGS}
    npx --no-install redlock-console restore locks.db
    systemctl restart redlock-console`);
  expect(moved).toContain("Created new tables in PostgreSQL");
  await logIn(inside);
  await forceExpireDuringOutage(inside, inInstallation);
  await expectAudited(inside, "by root");
  expect(await inside(FIND_FOREIGN)).toBe("");
  await inside("test ! -e .local/share/redlock-console");
});

test("an upgrade from the dynamic user keeps the login and the audit log", {
  timeout: TRIAL_MS_MAX,
}, async (context) => {
  const { inside, inInstallation } = await bootWithDynamicUser(context);
  expect(await inside(`realpath ${DATA}`)).toBe("/var/lib/private/redlock-console");

  await inInstallation(`npx --no-install redlock-console backup before.db --env-file ${SETTINGS} --data-dir ${DATA}
    systemctl stop redlock-console`);
  await inside(readSnippet("deployment", "useradd"));
  await inInstallation("npx --no-install redlock-console config");
  await inside(readSnippet("deployment", "enable --now"));
  await logIn(inside);
  await acquire(inside, "orders:after");
  await expectAudited(inside, "orders:before", "orders:after");
  expect(await inside(`realpath ${DATA}; ${FIND_FOREIGN}`)).toBe(DATA);
});

test("an upgrade with PostgreSQL shows no secret to other users", { timeout: TRIAL_MS_MAX }, async (context) => {
  const secrets = ["change-me", "changed-password", "collector-key"];
  const headers = "OTEL_EXPORTER_OTLP_HEADERS=key=collector-key";
  const { inside, inInstallation } = await bootWithDynamicUser(context, async (shell) => {
    await createRole(shell);
    await shell(`printf '%s\\n' REDLOCK_DATABASE_URL=${DATABASE_URL.replace(":change-me", "")} \\
      PGPASSWORD=change-me ${headers} HOST=0.0.0.0 >>${SETTINGS}`);
  });
  const setPassword = (password: string): Promise<string> =>
    inside(`sed -i 's|//redlock[^@]*@|//redlock${password && `:${password}`}@|; /^PGPASSWORD=/d' ${SETTINGS}`);
  const expectSafeAndWorking = async (name: string): Promise<void> => {
    await logIn(inside);
    await acquire(inside, `orders:${name}`);
    await expectAudited(inside, "orders:before", `orders:${name}`);
    expect(await findExposed(inside, secrets)).toEqual([]);
    await inside(`grep -qa ${headers} /proc/$(systemctl show -P MainPID redlock-console)/environ`);
    expect(await inInstallation(`npx --no-install redlock-console backup ${name}.db`)).toMatch(
      /Backed up PostgreSQL.*verified/,
    );
  };

  // The changelog's "systemd from 0.6".
  await setPassword("change-me");
  await inInstallation(`npx --no-install redlock-console backup before.db --env-file ${SETTINGS} --data-dir ${DATA}
    systemctl stop redlock-console`);
  await inside(readSnippet("deployment", "useradd"));
  const listed = await inInstallation("npx --no-install redlock-console config");
  expect(listed).toContain("OTEL_EXPORTER_OTLP_HEADERS in .env is ignored");
  expect(listed).toContain("HOST in .env is ignored");
  await inside(`grep ^OTEL_ ${SETTINGS} >>${PROCESS_SETTINGS}; sed -i /^OTEL_/d ${SETTINGS}`);
  expect(await inInstallation("npx --no-install redlock-console config --env-file .env")).toContain("HOST=0.0.0.0");
  await inside(readSnippet("deployment", "enable --now"));
  await expectSafeAndWorking("upgraded");

  // What the manual of 0.7 advised. It also shows that the search finds an exposed secret.
  const override = "/etc/systemd/system/redlock-console.service.d";
  await setPassword("");
  await inside(`rm ${PROCESS_SETTINGS}; mkdir ${override}
    printf '[Service]\\nEnvironment=PGPASSWORD=change-me\\n' >${override}/override.conf
    systemctl daemon-reload`);
  expect(await findExposed(inside, secrets)).toEqual(["change-me"]);
  expect(await inInstallation("npx --no-install redlock-console backup failed.db || true")).toContain("Cannot back up");

  // The changelog's "systemd from 0.7".
  await inside(`runuser -u postgres -- psql -c "ALTER ROLE redlock PASSWORD 'changed-password'"; rm -r ${override}
    ${readSnippet("deployment", `touch ${PROCESS_SETTINGS}`)}
    echo ${headers} >>${PROCESS_SETTINGS}`);
  await setPassword("changed-password");
  await inInstallation(readSnippet("../CHANGELOG", "systemctl restart"));
  await expectSafeAndWorking("repaired");

  // A restore into SQLite on a machine where the service has not created its data folder yet.
  const restored = await inInstallation(`systemctl stop redlock-console
    rm -r ${DATA}; sed -i /^REDLOCK_DATABASE_URL=/d ${SETTINGS}
    npx --no-install redlock-console restore repaired.db`);
  const [chown = "false"] = /chown .*/.exec(restored) ?? [];
  await inside(`${chown.replace("USER", "redlock-console")}; systemctl start redlock-console`);
  await logIn(inside);
  await expectAudited(inside, "orders:before", "orders:repaired");
});
