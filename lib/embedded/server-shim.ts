import { execFile } from "node:child_process";
import { closeSync, openSync, readSync, writeFileSync, writeSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { resolve } from "node:path";
import { programFile } from "./program-file";

const COMPILERS = ["cc", "gcc", "clang"] as const;
const COMPILED_WITHIN_MS = 30_000;
const ERROR_LINES = 3;

/** Size of `struct control` in server-shim.c: three 64-bit numbers. */
const CONTROL_BYTES = 24;
const CLOCK_AT = 0;
const FSYNC_AT = 8;
const LOADED_BY_AT = 16;

/**
 * Faults within one redis-server process, of its wall clock and its disk. They stay after a restart of the server.
 *
 * They need a preloaded library of 80 lines of C, which is compiled when it is needed. libfaketime crashes with jemalloc.
 */
export interface ServerShim {
  /** To be added to the environment of the server. */
  readonly env: Readonly<Record<string, string>>;
  /** Process id of the server that loaded the library last; null when none has, and faults have no effect. */
  readonly loadedBy: number | null;
  /** Sets the wall clock to `aheadMs` ahead of the machine's (negative: behind it); 0 = correct. */
  stepClock(aheadMs: number): void;
  /** Minimum duration of every fsync and fdatasync, milliseconds; 0 = normal. Also applies to one in progress. */
  delayFsync(ms: number): void;
}

/** The compiled library, or the reason why there is none. */
export type ShimBuild =
  | {
      readonly kind: "built";
      /** @param name of the control file, one per server */
      forServer(name: string): ServerShim;
    }
  | { readonly kind: "unavailable"; readonly reason: string };

/**
 * Compiles `server-shim.c`. Throws nothing without a C compiler: the caller reports what is not available.
 *
 * @param folder for the library and the control files. Created if missing; must exist as long as the servers
 */
export async function buildServerShim(
  folder: string,
  system: { readonly platform?: string; readonly compilers?: readonly string[] } = {},
): Promise<ShimBuild> {
  const { platform = process.platform, compilers = COMPILERS } = system;
  if (platform !== "linux") return unavailable(`the fault injection library requires Linux, not ${platform}`);
  await mkdir(folder, { recursive: true });
  const library = resolve(folder, "server-shim.so");
  const source = programFile("lib/embedded/server-shim.c");
  for (const compiler of compilers) {
    const error = await compile(compiler, ["-shared", "-fPIC", "-O2", "-o", library, source]);
    if (error === null) return { kind: "built", forServer: (name) => shimOf(library, resolve(folder, name)) };
    if (error.kind === "failed")
      return unavailable(`${compiler} could not compile the fault injection library: ${error.words}`);
  }
  const names = compilers.join(", ");
  return unavailable(
    `no C compiler (${names}) is on the PATH; install one, for example with apt-get install gcc libc6-dev`,
  );
}

function unavailable(reason: string): ShimBuild {
  return { kind: "unavailable", reason };
}

/** @returns null when it worked */
function compile(
  compiler: string,
  args: readonly string[],
): Promise<null | { readonly kind: "missing" } | { readonly kind: "failed"; readonly words: string }> {
  return new Promise((done) => {
    execFile(compiler, args, { timeout: COMPILED_WITHIN_MS }, (error, _, complaints) => {
      if (error === null) done(null);
      // The search ends with EACCES instead of ENOENT if a folder of the PATH is unreadable.
      else if (error.code === "ENOENT" || error.code === "EACCES") done({ kind: "missing" });
      else done({ kind: "failed", words: (complaints || error.message).split("\n").slice(0, ERROR_LINES).join(" | ") });
    });
  });
}

function shimOf(library: string, control: string): ServerShim {
  writeFileSync(control, Buffer.alloc(CONTROL_BYTES));
  const order = (at: number, ms: number): void => {
    if (!Number.isSafeInteger(ms)) throw new RangeError(`ms must be an integer, got ${ms}`);
    // Written in place: the server has mapped this file, not its name.
    withOpenFile(control, "r+", (file) => writeSync(file, BigInt64Array.of(BigInt(ms)), 0, 8, at));
  };
  return {
    env: { LD_PRELOAD: library, REDLOCK_SHIM_CONTROL: control },
    get loadedBy() {
      const pid = new BigInt64Array(1);
      withOpenFile(control, "r", (file) => readSync(file, pid, 0, 8, LOADED_BY_AT));
      return Number(pid[0]) || null;
    },
    stepClock: (aheadMs) => order(CLOCK_AT, aheadMs),
    delayFsync(ms) {
      if (ms < 0) throw new RangeError(`ms must not be negative, got ${ms}`);
      order(FSYNC_AT, ms);
    },
  };
}

function withOpenFile(path: string, flags: "r" | "r+", act: (file: number) => void): void {
  const file = openSync(path, flags);
  try {
    act(file);
  } finally {
    closeSync(file);
  }
}
