import { hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, onTestFinished, test, vi } from "vitest";
import { type Access, SESSION_COOKIE } from "@/lib/access";
import { readSettings } from "@/lib/config";
import { accessOf } from "@/lib/server/access";
import { SYSTEM_CLOCKS } from "@/lib/server/console";
import { openRecords } from "@/lib/server/record";
import { quickHash } from "../../support/fakes/quick-hash";

const ann = { name: "ann", role: "admin", password: quickHash("old") };
const bob = { ...ann, name: "bob" };
let folder: string;

const writeUsers = (users: string | readonly object[]) =>
  writeFileSync(join(folder, "users.json"), users && JSON.stringify(users));

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "redlock-access-"));
  vi.useFakeTimers({ toFake: ["Date", "setInterval", "clearInterval"] });
  vi.stubEnv("REDLOCK_DATA_DIR", folder);
  vi.stubEnv("REDLOCK_USERS", join(folder, "users.json"));
  writeUsers([ann, bob]);
  onTestFinished(() => rmSync(folder, { recursive: true }));
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllEnvs();
});

/** The login of a console, from its start to its stop. */
async function whileRunning<Result>(use: (access: Access) => Promise<Result>): Promise<Result> {
  const { config } = readSettings();
  const { initial } = await openRecords(config, SYSTEM_CLOCKS, "test");
  const access = accessOf(config, initial, () => Date.now());
  const shutdown = new AbortController();
  try {
    await access.watchSettings(shutdown.signal);
    return await use(access);
  } finally {
    shutdown.abort();
    await initial[0]?.audit.close();
  }
}

async function logIn(access: Access, name: string): Promise<Headers> {
  const { cookie } = await access.logIn({ name, password: "old" }, "127.0.0.1");
  return new Headers({ cookie: `${SESSION_COOKIE}=${cookie}` });
}

test("a session stays ended when a password that was changed during a stop is changed back", async () => {
  const [ofAnn, ofBob] = await whileRunning(
    async (access) => [await logIn(access, "ann"), await logIn(access, "bob")] as const,
  );
  writeUsers([{ ...ann, password: quickHash("new") }, bob]);
  await whileRunning(async () => undefined);
  writeUsers([ann, bob]);
  await whileRunning(async (access) => {
    expect(await access.authenticate(ofAnn)).toBeNull();
    expect(await access.authenticate(ofBob)).toMatchObject({ name: "bob" });
  });
});

const CLEAR = { empty: () => writeUsers(""), missing: () => rmSync(join(folder, "users.json")) };

test.each([
  ["REDLOCK_USERS", "empty"],
  ["REDLOCK_USERS", "missing"],
  ["REDLOCK_USERS_FILE", "empty"],
  ["REDLOCK_USERS_FILE", "missing"],
] as const)(
  "a file in %s that stays %s revokes everyone, and one that is being rewritten does not",
  async (variable, state) => {
    vi.stubEnv("REDLOCK_USERS", "");
    vi.stubEnv(variable, join(folder, "users.json"));
    await whileRunning(async (access) => {
      const session = await logIn(access, "ann");
      for (const change of [CLEAR[state], () => writeUsers([ann]), CLEAR[state], () => writeUsers([ann])]) {
        change();
        vi.advanceTimersByTime(3000);
        expect(await access.authenticate(session)).toMatchObject({ name: "ann" });
      }
      CLEAR[state]();
      vi.advanceTimersByTime(10_000);
      expect(await access.authenticate(session)).toBeNull();
      await expect(logIn(access, "ann")).rejects.toThrow("Invalid name or password");
      writeUsers([ann]);
      vi.advanceTimersByTime(3000);
      expect(await access.authenticate(session)).toBeNull();
    });
  },
);

test("a deleted file of tokens revokes them, and leaves the users alone", async () => {
  const file = join(folder, "tokens.json");
  writeFileSync(file, JSON.stringify([{ name: "deploy", role: "admin", sha256: hash("sha256", "secret") }]));
  vi.stubEnv("REDLOCK_TOKENS", file);
  await whileRunning(async (access) => {
    const script = new Headers({ authorization: "Bearer secret" });
    const session = await logIn(access, "ann");
    expect(await access.authenticate(script)).toMatchObject({ name: "deploy" });
    rmSync(file);
    vi.advanceTimersByTime(10_000);
    expect(await access.authenticate(script)).toBeNull();
    expect(await access.authenticate(session)).toMatchObject({ name: "ann" });
  });
});
