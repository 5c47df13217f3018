import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { startEmbeddedCluster } from "@/lib/embedded";
import { requireProgram } from "@/lib/setup/programs/find.mjs";

test.each(["LANG", "LC_COLLATE", "LC_ALL"])("a node starts when %s names a missing locale", async (variable) => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-locale-"));
  onTestFinished(() => {
    vi.unstubAllEnvs();
    rmSync(folder, { recursive: true, force: true });
  });
  // Makes an older server as strict as Redis 7.2.
  const script = `#!/bin/sh\n[ "\${LC_ALL:-\${LC_COLLATE:-$LANG}}" = xx_XX ] && exit 1\nexec "${requireProgram("redis")}" "$@"`;
  writeFileSync(join(folder, "redis-server"), script, { mode: 0o755 });
  vi.stubEnv("PATH", `${folder}:${process.env.PATH}`);
  vi.stubEnv(variable, "xx_XX");
  const cluster = await startEmbeddedCluster({ folder, size: 1, hasRandomPorts: true });
  onTestFinished(() => cluster.stop());
  expect(cluster.nodes.map((node) => node.process().state)).toEqual(["running"]);
});
