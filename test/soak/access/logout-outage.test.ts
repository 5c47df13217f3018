import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Access, SESSION_COOKIE } from "@/lib/access";
import { Sessions, Store } from "@/lib/database";
import { quickHash } from "../../support/fakes/quick-hash";
import { startPostgres } from "../../support/servers/postgres";
import { until } from "../../support/until";

const ann = { name: "ann", role: "admin", password: quickHash("secret"), patterns: null, clusters: null } as const;

test("a logout during a database outage reaches other consoles and survives a restart", async () => {
  const postgres = await startPostgres();
  const folder = mkdtempSync(join(tmpdir(), "redlock-logouts-"));
  const store = await Store.open(
    { kind: "postgres", url: await postgres.newDatabase() },
    { cluster: "main", console: "test" },
  );
  const [finished, killed] = [new AbortController(), new AbortController()];
  onTestFinished(async () => {
    finished.abort();
    await store.close();
    await postgres.stop();
    rmSync(folder, { recursive: true });
  });
  const start = (name: string, shutdown = finished.signal): Access => {
    const access = new Access({
      hasLogin: true,
      readSettings: () => ({ users: [ann], tokens: [], provider: null }),
      sessions: new Sessions(store),
      now: Date.now,
      onStoreFailure: () => undefined,
      logoutFolder: { path: join(folder, name), onFailure: (error) => expect.fail(String(error)) },
    });
    access.resumeLogouts(shutdown);
    return access;
  };
  const first = start("first", killed.signal);
  const logIn = async (): Promise<Headers> => {
    const { cookie } = await first.logIn({ name: "ann", password: "secret" }, "127.0.0.1");
    return new Headers({ cookie: `${SESSION_COOKIE}=${cookie}` });
  };
  const [endedHere, endedElsewhere, kept] = [await logIn(), await logIn(), await logIn()];

  await postgres.crash();
  await first.logOut(endedHere);
  killed.abort();
  await start("second").logOut(endedElsewhere);
  await postgres.restart();

  expect(await start("first").authenticate(endedHere)).toBeNull();
  await until(() => ["first", "second"].every((name) => readdirSync(join(folder, name)).length === 0), "the retries");
  const third = start("third");
  expect(await third.authenticate(endedHere)).toBeNull();
  expect(await third.authenticate(endedElsewhere)).toBeNull();
  expect(await third.authenticate(kept)).toMatchObject({ name: "ann" });
}, 120_000);
