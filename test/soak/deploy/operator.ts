// What an operator does, both under systemd and with the image.

import { expect } from "vitest";
import { readSnippet } from "../../support/manual-snippet";
import type { Shell } from "./debian";

export const PASSWORD = "correct-horse-battery";
export const DATABASE_URL = "postgres://redlock:change-me@127.0.0.1:5432/postgres";
const ORIGIN = "http://127.0.0.1:3000";
const CURL = `curl -sS --fail-with-body -m 20 -b cookies -c cookies -H 'Origin: ${ORIGIN}'`;
const POLL = { interval: 500, timeout: 60_000 };

export async function logIn(inside: Shell): Promise<void> {
  await expect.poll(() => inside(`${CURL} '${ORIGIN}/readyz?require=database'`), POLL).toBeDefined();
  await inside(`${CURL} --json '{"name":"admin","password":"${PASSWORD}"}' ${ORIGIN}/api/v1/session`);
  await inside(`${CURL} -o page ${ORIGIN}/locks
    ${CURL} -o /dev/null "${ORIGIN}$(grep -oE '/_next/static/[^"]+[.]js' page | head -1)"`);
}

export async function acquire(inside: Shell, name: string): Promise<void> {
  const body = JSON.stringify({ resources: [name], ttlMs: 60_000, waitMs: 10_000 });
  expect(await inside(`${CURL} --json '${body}' ${ORIGIN}/api/v1/locks`)).toContain('"outcome":"acquired"');
}

export async function expectAudited(inside: Shell, ...texts: string[]): Promise<void> {
  for (const text of texts)
    await expect.poll(() => inside(`${CURL} ${ORIGIN}/api/v1/audit | grep -oF '${text}'`), POLL).toContain(text);
}

export async function createRole(inside: Shell): Promise<void> {
  await inside(`runuser -u postgres -- psql -c "${readSnippet("postgresql", "CREATE ROLE")}"`);
}

/** The flags that replace the question in a terminal. */
export async function readConfirmation(inside: Shell, name: string): Promise<string> {
  const [, holder] = /"fingerprint":"(\w+)"/.exec(await inside(`${CURL} ${ORIGIN}/api/v1/locks/${name}`)) ?? [];
  return `--holder ${holder} --yes`;
}

/** @param shell has the console's settings */
export async function forceExpireDuringOutage(inside: Shell, shell: Shell): Promise<void> {
  await acquire(inside, "orders:42");
  const confirmation = await readConfirmation(inside, "orders:42");
  await inside("systemctl stop postgresql@15-main");
  const commands = readSnippet("emergency", "--emergency").replace("--emergency", `--emergency ${confirmation}`);
  expect(await shell(readSnippet("emergency", "REDLOCK_TOKENS") + commands)).toContain("Audit entries are pending");
  expect(await inside("redis-cli exists orders:42")).toBe("0");
  await inside("systemctl start postgresql@15-main");
  await expectAudited(inside, "holder crashed");
}
