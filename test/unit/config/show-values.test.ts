import { expect, test } from "vitest";
import { readConnectionForm, readSettings, type SavedConnection } from "@/lib/config";
import { connectionBodySchema } from "@/lib/contract";
import { configureConnection } from "@/lib/server/env";

const save = (fields: object, before?: SavedConnection): SavedConnection =>
  readConnectionForm(
    connectionBodySchema.parse({ id: "own", nodes: "redis://a", keyPatterns: "lock:* job:*", ...fields }),
    before,
  );
const read = (env: Record<string, string>) => readSettings(import.meta.dirname, env).config;
const OFF = save({ password: "secret" });
const ON = save({ password: "secret", showValues: true });

test("it is on only for the embedded nodes, and where it was asked for", () => {
  expect(read({}).showValues).toBe(true);
  expect(read({ REDLOCK_SHOW_VALUES: "0" }).showValues).toBe(false);
  expect(read({ REDLOCK_NODES: "redis://a" }).showValues).toBe(false);
  expect(read({ REDLOCK_NODES: "redis://a", REDLOCK_SHOW_VALUES: "1" }).showValues).toBe(true);
  const entries = [undefined, true, false].map((showValues, at) => ({
    id: `c${at}`,
    nodes: ["redis://a"],
    showValues,
  }));
  const list = (env: object) =>
    read({ ...env, REDLOCK_CLUSTERS: JSON.stringify(entries) }).clusters?.map(({ showValues }) => showValues);
  expect(list({})).toEqual([false, true, false]);
  expect(list({ REDLOCK_SHOW_VALUES: "1" })).toEqual([true, true, false]);
});

test.each([{}, { REDLOCK_SHOW_VALUES: "1" }])("a saved connection does not inherit it from %j", (env) => {
  expect(configureConnection(read(env as Record<string, string>), OFF, 2).showValues).toBe(false);
  expect(configureConnection(read(env as Record<string, string>), ON, 2).showValues).toBe(true);
});

test("turning it on needs the password, if there is one", () => {
  expect(() => save({ showValues: true }, OFF)).toThrow("enter the password again");
  expect(save({ showValues: true, password: "secret" }, OFF).showValues).toBe(true);
  expect(save({ showValues: true, nodes: "redis://:secret@a" }, OFF).showValues).toBe(true);
  expect(save({ showValues: true }, save({})).showValues).toBe(true);
});

test.each([
  { id: "copy" },
  { nodes: "redis://a/3" },
  { nodes: "redis://a,redis://:other@b" },
  { username: "root" },
  { keyPatterns: "lock:* sess:*" },
  { keyPatterns: "" },
])("the saved password does not extend it to %j", (change) => {
  expect(() => save({ ...change, showValues: true }, ON)).toThrow("enter the password again");
  expect(save(change, ON).showValues).toBeUndefined();
  expect(save({ ...change, showValues: true, password: "secret" }, ON).showValues).toBe(true);
});

test("another server gets neither the password nor the choice", () => {
  expect(save({ nodes: "redis://b" }, ON)).not.toHaveProperty("showValues");
  expect(save({ nodes: "redis://b", showValues: true }, ON).nodes).toEqual(["redis://b"]);
});

test.each([{}, { showValues: true }, { readOnly: true }, { keyPatterns: "lock:*" }])(
  "it stays on after %j",
  (change) => {
    expect(save(change, ON)).toMatchObject({ showValues: true, nodes: ON.nodes });
  },
);

test("turning it off needs no password", () => {
  expect(save({ showValues: false }, ON)).toEqual(OFF);
});
