import { expect, test } from "vitest";
import { Access, type AccessSettings, SESSION_COOKIE } from "@/lib/access";
import { Sessions, Store } from "@/lib/database";
import { quickHash } from "../../support/fakes/quick-hash";
import { describeStores } from "../../support/servers/both-stores";

// What becomes of a session: on another console, after a restart, after its time, and when the settings change.

const HOUR_MS = 3_600_000;
const ann: AccessSettings["users"][number] = {
  name: "ann",
  role: "operator",
  password: quickHash("old"),
  patterns: null,
  clusters: null,
};

describeStores("a session", (newPlace) => {
  test("holds on every console and after a restart, until its time, its password or its role is over", async () => {
    const place = await newPlace();
    const clock = { now: 1_800_000_000_000 };
    const settings = { users: [ann], tokens: [], provider: null as null };
    const stores: Store[] = [];
    const startConsole = async () => {
      const store = await Store.open(place, { cluster: "main", console: `test:${stores.length}` });
      stores.push(store);
      return new Access({
        ...{ hasLogin: true, readSettings: () => ({ ...settings }), sessions: new Sessions(store) },
        now: () => clock.now,
        onStoreFailure(error) {
          throw error;
        },
      });
    };
    const [first, second] = [await startConsole(), await startConsole()];
    const logIn = async () => {
      const { cookie } = await first.logIn({ name: "ann", password: "old" }, "127.0.0.1");
      return new Headers({ cookie: `${SESSION_COOKIE}=${cookie}` });
    };
    const headers = await logIn();
    const restarted = await startConsole();
    for (const each of [first, second, restarted]) {
      expect(await each.authenticate(headers)).toMatchObject({ name: "ann", role: "operator" });
    }

    await second.logOut(headers);
    clock.now += 5000;
    expect(await first.authenticate(headers)).toBeNull();

    const next = await logIn();
    settings.users = [{ ...ann, role: "viewer" }];
    clock.now += 5000;
    expect(await second.authenticate(next)).toBeNull();
    settings.users = [{ ...ann, password: quickHash("new") }];
    clock.now += 5000;
    expect(await second.authenticate(next)).toBeNull();

    settings.users = [ann];
    clock.now += 5000;
    const last = await logIn();
    clock.now += 11 * HOUR_MS;
    expect(await second.authenticate(last)).toMatchObject({ name: "ann" });
    clock.now += 2 * HOUR_MS;
    expect(await second.authenticate(last)).toBeNull();
    await Promise.all(stores.map((store) => store.close()));
  });
});
