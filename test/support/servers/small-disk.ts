import { execFileSync } from "node:child_process";
import { appendFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** A file system of its own that can be full or read-only. */
export interface SmallDisk {
  readonly path: string;
  /** Leaves no free block. */
  fill(): void;
  /** Takes back what filled it. */
  free(): void;
  setReadOnly(isReadOnly: boolean): void;
  remove(): void;
}

/** @returns null where this user may not mount one */
export function smallDisk(): SmallDisk | null {
  const path = mkdtempSync(join(tmpdir(), "redlock-disk-"));
  const filler = join(path, "filler");
  const mount = (...options: string[]) => execFileSync("mount", [...options, path], { stdio: "ignore" });
  try {
    mount("-t", "tmpfs", "-o", "size=8m", "tmpfs");
  } catch {
    rmSync(path, { recursive: true });
    return null;
  }
  return {
    path,
    fill() {
      const block = Buffer.alloc(4096, 1);
      try {
        for (;;) appendFileSync(filler, block);
      } catch {
        // Full, which is what was wanted.
      }
    },
    free: () => rmSync(filler),
    setReadOnly: (isReadOnly) => mount("-o", `remount,${isReadOnly ? "ro" : "rw"}`),
    remove() {
      execFileSync("umount", ["--lazy", path]);
      rmSync(path, { recursive: true });
    },
  };
}
