// The manual's backup commands for containers, with shell functions in place of the programs that they call.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { readSnippet } from "../../support/manual-snippet";

/**
 * The container's files are in `../container`. `backup` never overwrites a file, and `cp` keeps no mode.
 * An evicted pod is listed first.
 */
const PROGRAMS = `
  umask 022
  date() { echo 20270104-120000; }
  kubectl() {
    for last; do :; done
    case "$*" in
      get*" --field-selector status.phase=Running "*) echo running-pod ;;
      get*) echo evicted-pod ;;
      *evicted-pod*) false ;;
      exec*" backup "*) [ "$FAILING" != backup ] && (set -C; echo new > "../container/\${last##*/}") ;;
      exec*" rm "*) rm "../container/\${last##*/}" ;;
      cp*) if [ "$FAILING" = cp ]; then echo cut > "$3"; false; else cat "../container/\${2##*/}" > "$3"; fi ;;
      *) false ;;
    esac
  }
  docker() { kubectl "$@"; }
`;
const DATED = "locks-20270104-120000.db";
const LAST_BACKUP = { "locks.db": "last\n" };

type Files = Readonly<Record<string, string>>;

function readFiles(folder: string): Files {
  return Object.fromEntries(readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), "utf8")]));
}

describe.each([
  ["Docker", "docker cp"],
  ["Kubernetes", "kubectl get pod"],
])("the manual's backup under %s", (_, text) => {
  function runBackup(leftover: Files, failing = "") {
    const folder = mkdtempSync(join(tmpdir(), "redlock-container-backup-"));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const [cwd, container] = [join(folder, "backups"), join(folder, "container")];
    for (const [path, files] of Object.entries({ [cwd]: LAST_BACKUP, [container]: leftover })) {
      mkdirSync(path);
      for (const [name, content] of Object.entries(files)) writeFileSync(join(path, name), content);
    }
    const { status } = spawnSync("sh", ["-c", `FAILING=${failing}${PROGRAMS}${readSnippet("backup", text)}`], { cwd });
    return { status, cwd, backups: readFiles(cwd), inContainer: readFiles(container) };
  }

  test("writes a new, private file, whatever an interrupted copy has left", () => {
    const { status, cwd, backups, inContainer } = runBackup({ "locks.db": "old\n" });
    expect([status, backups, inContainer]).toEqual([0, { ...LAST_BACKUP, [DATED]: "new\n" }, { "locks.db": "old\n" }]);
    expect(statSync(join(cwd, DATED)).mode & 0o777).toBe(0o600);
  });

  test("fails and copies nothing if the backup is refused", () => {
    const { status, backups } = runBackup({ "locks.db": "old\n", [DATED]: "old\n" }, "backup");
    expect([status, backups]).toEqual([1, LAST_BACKUP]);
  });

  test("fails if the copy is cut off, and leaves no file that looks like a backup", () => {
    const { status, backups, inContainer } = runBackup({}, "cp");
    expect([status, backups, inContainer]).toEqual([1, { ...LAST_BACKUP, [`${DATED}.part`]: "cut\n" }, {}]);
  });
});
