// The manual's own commands, under the supplied unit.

import { expect, type TestContext, test } from "vitest";
import { makePackages } from "../../support/console/packages";
import { bootDebian, CACHE, cacheDependencies, onHost, readSnippet, type Shell, TRIAL_MS_MAX } from "./debian";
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
const DATA = "/var/lib/redlock-console";
const FIND_FOREIGN = `find ${DATA}/ ! -user redlock-console`;

async function bootWithPackage(context: TestContext) {
  const { folder, inside } = await bootDebian(context);
  const root = `${folder}/root`;
  const archive = (await makePackages()).console;
  await onHost(`cp "${archive}" ${root}/root/`);
  await cacheDependencies(root, archive);
  const inInstallation: Shell = (script) => inside(`cd /opt/redlock-console\n${script}`);
  return { root, inside, inInstallation };
}

async function addSettings(shell: Shell): Promise<void> {
  const hash = await shell(`echo ${PASSWORD} | npx redlock-console password`);
  await shell(`cat >>${SETTINGS} <<'END'\n${readSnippet("deployment", '"HASH"').replace("HASH", hash)}END`);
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
    npx redlock-console restore locks.db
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
  const { root, inside, inInstallation } = await bootWithPackage(context);
  await onHost(`cp "${CACHE}/released.tgz" ${root}/root/`);
  await cacheDependencies(root, `${CACHE}/released.tgz`);
  await inside(`npm install --prefix /opt/redlock-console ./released.tgz; install -m 600 /dev/null ${SETTINGS}`);
  await addSettings(inInstallation);
  await inInstallation(`cp node_modules/redlock-console/lib/server/deploy/*.service /etc/systemd/system/
    systemctl enable --now redlock-console`);
  await logIn(inside);
  await acquire(inside, "orders:before");
  expect(await inside(`realpath ${DATA}`)).toBe("/var/lib/private/redlock-console");

  await inInstallation(`npx redlock-console backup before.db --env-file ${SETTINGS} --data-dir ${DATA}
    systemctl stop redlock-console`);
  await inside(readSnippet("deployment", "useradd"));
  await inInstallation("npx redlock-console config");
  await inside(readSnippet("deployment", "enable --now"));
  await logIn(inside);
  await acquire(inside, "orders:after");
  await expectAudited(inside, "orders:before", "orders:after");
  expect(await inside(`realpath ${DATA}; ${FIND_FOREIGN}`)).toBe(DATA);
});
