import { describe, expect, it } from "vitest";
import { NAMES } from "@/lib/config/environment-names.mjs";
import { helpLines, readFlags } from "@/lib/setup/launcher/flags.mjs";

const settingsOf = (...words: string[]) => readFlags(words);

describe("the options of redlock-console", () => {
  it("set the variables of the same name", () => {
    expect(settingsOf("--port", "4000", "--nodes=redis://a,redis://b", "--data-dir", "./here")).toEqual({
      kind: "start",
      settings: { PORT: "4000", REDLOCK_NODES: "redis://a,redis://b", REDLOCK_DATA_DIR: "./here" },
    });
  });

  it.each([
    ["--read-only", "REDLOCK_READ_ONLY", "1"],
    ["--read-only=0", "REDLOCK_READ_ONLY", "0"],
    ["--no-lab", "REDLOCK_LAB", "0"],
  ])("may mean yes or no: %s", (word, variable, value) => {
    expect(settingsOf(word)).toEqual({ kind: "start", settings: { [variable]: value } });
  });

  it("take a secret from a file", () => {
    expect(settingsOf("--nodes-file", "masters")).toMatchObject({ settings: { REDLOCK_NODES_FILE: "masters" } });
  });

  it.each(["--help", "-h"])("print the help with %s, whatever else is there", (word) => {
    expect(settingsOf("--port", "1", word)).toEqual({ kind: "help" });
  });

  it("print the version", () => expect(settingsOf("--version")).toEqual({ kind: "version" }));

  it.each([
    [["--prot", "4000"], "--prot is not an option; the nearest is --port."],
    [["--no-nodes"], "--no-nodes is not an option"],
    [["--constructor"], "--constructor is not an option"],
    [["--nodes"], "--nodes needs a value: --nodes URLS"],
    [["--nodes="], "--nodes needs a value"],
    [["--nodes", "--read-only"], "--nodes needs a value"],
    [["--port", "1", "--port", "2"], "--port is given twice"],
    [["--read-only", "no"], '"no" belongs to no option. Write --read-only=no.'],
    [["--port", "4000", "redis://a"], '"redis://a" belongs to no option. Options begin with --.'],
    [["--", "x"], "--help lists them all"],
  ])("refuse %j", (words, sentence) => {
    expect(() => settingsOf(...words)).toThrow(sentence);
  });

  it("are all in the help, each with its variable", () => {
    const help = helpLines().join("\n");
    expect(Object.keys(NAMES).filter((name) => !help.includes(`(${name})`))).toEqual([]);
    expect(help).not.toContain("undefined");
  });
});
