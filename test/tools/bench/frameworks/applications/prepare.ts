// Turns a command into a process's arguments. What must be downloaded or compiled first is kept in the user's cache folder.

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { cacheFolder, requireProgram } from "@/lib/setup/programs/find.mjs";
import type { Command } from "../subjects";

const SOURCES = resolve("test/tools/bench/frameworks/applications");
/** Many JVMs share the machine with the console that is measured. */
const LIGHT_JVM = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Xmx128m"];
const COPY_LIBRARIES = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies";

export interface Launch {
  readonly file: string;
  readonly args: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
}

/** `source` is a script, except for Java (a Maven profile, followed by the main class) and Go (the module's folder). */
export function prepare([program, source, ...words]: Command): Launch {
  const file = program === "node" ? process.execPath : requireProgram(program);
  const args = [join(SOURCES, source), ...words];
  switch (program) {
    case "java-frameworks":
      return { file, args: [...LIGHT_JVM, "-cp", buildJava(file, source, words[0] ?? ""), ...words] };
    case "go-frameworks":
      return { file: buildGo(file, source), args: words };
    case "python-pip":
      return { file, args, variables: { PYTHONPATH: installWithPip(file) } };
    case "php":
      // Laravel starts further PHP processes, which need the same extensions.
      return { file, args, variables: { PHP_BINARY: file } };
    default:
      return { file, args };
  }
}

/** @returns the class path */
function buildJava(java: string, profile: string, mainClass: string): string {
  const built = buildOnce(profile, listFiles("java"), (folder) => {
    run(requireProgram("maven"), [
      "-B",
      "-q",
      "-f",
      "java",
      "-P",
      profile,
      COPY_LIBRARIES,
      `-DoutputDirectory=${folder}`,
    ]);
    const javac = [...LIGHT_JVM, "-m", "jdk.compiler/com.sun.tools.javac.Main", "--release", "25", "-proc:none"];
    run(java, [...javac, "-cp", classPath(folder), "-sourcepath", "java", "-d", folder, `java/${mainClass}.java`]);
  });
  return classPath(built);
}

/** The compiler expands no `*` when it is started as a module. */
function classPath(folder: string): string {
  const jars = readdirSync(folder).filter((name) => name.endsWith(".jar"));
  return [folder, ...jars.map((name) => join(folder, name))].join(":");
}

/** @returns the executable */
function buildGo(go: string, module: string): string {
  const built = buildOnce(module, listFiles(module), (folder) => {
    run(go, ["build", "-C", module, "-buildvcs=false", "-o", join(folder, "application")]);
  });
  return join(built, "application");
}

/** @returns the folder of the packages */
function installWithPip(python: string): string {
  return buildOnce("pip", ["requirements.txt"], (folder) => {
    run(python, ["-m", "pip", "install", "--quiet", "--no-deps", "--target", folder, "-r", "requirements.txt"]);
  });
}

/** @returns the folder that `build` has filled, now or for the same inputs earlier */
function buildOnce(name: string, inputs: readonly string[], build: (folder: string) => void): string {
  const hash = createHash("sha256");
  for (const input of inputs) hash.update(readFileSync(join(SOURCES, input)));
  const folder = join(cacheFolder(), "bench-applications", `${name}-${hash.digest("hex").slice(0, 12)}`);
  if (existsSync(folder)) return folder;
  console.error(`Building ${folder}`);
  mkdirSync(dirname(folder), { recursive: true });
  const draft = mkdtempSync(`${folder}-draft-`);
  try {
    build(draft);
    // Another run may have built it meanwhile.
    if (!existsSync(folder)) renameSync(draft, folder);
  } finally {
    rmSync(draft, { recursive: true, force: true });
  }
  return folder;
}

function listFiles(folder: string): string[] {
  const entries = readdirSync(join(SOURCES, folder), { withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map(({ name }) => join(folder, name))
    .sort();
}

/** The output goes to stderr, since stdout is for the results. */
function run(file: string, args: readonly string[]): void {
  execFileSync(file, args, { cwd: SOURCES, stdio: ["ignore", process.stderr, process.stderr] });
}
