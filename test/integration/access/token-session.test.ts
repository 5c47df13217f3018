import { createHash } from "node:crypto";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { Access, type AccessSettings, SESSION_COOKIE } from "@/lib/access";
import { Sessions, Store } from "@/lib/database";
import { DAY_MS, filePlace, NOW, OWNER } from "../../support/servers/both-stores";

const TOKEN = "token of the wall";
const sha256 = createHash("sha256").update(TOKEN).digest("hex");
const wall = { name: "wall", role: "viewer", patterns: null, clusters: ["prod"], sha256 } as const;

let store: Store;
let now: number;
let settings: AccessSettings;

beforeEach(async () => {
  store = await Store.open(filePlace(), OWNER);
  onTestFinished(() => store.close());
  now = NOW;
  settings = { users: [], tokens: [wall], provider: null };
});

/** One of several consoles with the same store. */
function openConsole(): Access {
  const onStoreFailure = (error: unknown) => {
    throw error;
  };
  return new Access({
    hasLogin: true,
    readSettings: () => settings,
    sessions: new Sessions(store),
    now: () => now,
    onStoreFailure,
  });
}

async function enter(access: Access): Promise<Headers> {
  const { cookie } = await access.logIn({ token: TOKEN }, "10.0.0.1");
  return new Headers({ cookie: `${SESSION_COOKIE}=${cookie}` });
}

async function latestEnd(): Promise<number> {
  const { until } = await store.database.selectFrom("sessions").select("until").executeTakeFirstOrThrow();
  return until;
}

test("the session of a token lasts while it is in use, also on another console, and ends a month after that", async () => {
  const access = openConsole();
  const headers = await enter(access);
  for (let day = 0; day < 100; day += 20) {
    now += 20 * DAY_MS;
    expect(await access.authenticate(headers)).toMatchObject({ name: "wall", isToken: true, clusters: ["prod"] });
    // No request waits until the new end is in the store.
    await expect.poll(latestEnd).toBe(now + 30 * DAY_MS);
  }
  now += 29 * DAY_MS;
  expect(await openConsole().authenticate(headers)).toMatchObject({ name: "wall" });
  now += 31 * DAY_MS;
  expect(await access.authenticate(headers)).toBeNull();
});

test("the session of a token ends when the token is no longer in the settings, or has another role", async () => {
  const access = openConsole();
  const headers = await enter(access);
  settings = { ...settings, tokens: [{ ...wall, role: "admin" }] };
  now += 4000;
  expect(await access.authenticate(headers)).toBeNull();
  const again = await enter(access);
  settings = { ...settings, tokens: [] };
  now += 4000;
  expect(await access.authenticate(again)).toBeNull();
});
