import { hash } from "node:crypto";
import { userInfo } from "node:os";
import { join } from "node:path";
import { manualConfiguration, startNginx } from "../servers/nginx";
import { until } from "../until";
import { type CommandLine, makeCommandLine } from "./command-line";
import { startConsole } from "./console";

export const ROUTES = ["directly", "through a console", "through nginx with a base path"] as const;
export type Route = (typeof ROUTES)[number];

const GRANTS = [
  { name: "ann", role: "admin" },
  { name: "oncall", role: "operator" },
  { name: "billing", role: "operator", patterns: ["billing:*"] },
  { name: "wall", role: "viewer" },
];

export const apiTokenOf = (name: string): string => hash("sha256", name);

export interface RoutedCommandLine extends CommandLine {
  /** Empty for direct commands. */
  readonly url: string;
  /** The name in the audit log. */
  readonly actor: string;
}

/** Commands that reach the servers in one of these ways. Those that ask a console know only its URL and an admin's token. */
export async function makeRoutedCommandLine(
  route: Route,
  settings: Record<string, string> = {},
): Promise<RoutedCommandLine> {
  const direct = await makeCommandLine();
  if (route === "directly") return { ...direct, url: "", actor: userInfo().username };
  const basePath = route === "through a console" ? "" : "/locks-console";
  const running = await startConsole({
    REDLOCK_NODES: direct.nodes.join(),
    REDLOCK_NODE_TIMEOUT_MS: "10000",
    REDLOCK_DATA_DIR: direct.dataDir,
    REDLOCK_BASE_PATH: basePath,
    REDLOCK_TOKENS: JSON.stringify(
      GRANTS.map((grant) => ({ ...grant, sha256: hash("sha256", apiTokenOf(grant.name)) })),
    ),
    ...settings,
  });
  const nginx = basePath === "" ? null : await startNginx(manualConfiguration(running.url));
  const url = (nginx ?? running).url + basePath;
  await until(async () => (await fetch(`${url}/readyz`)).ok, "the console to be ready");
  const laptop = {
    REDLOCK_CONSOLE_URL: url,
    REDLOCK_TOKEN: apiTokenOf("ann"),
    REDLOCK_NODES: undefined,
    REDLOCK_DATA_DIR: join(direct.folder, "laptop"),
  };
  return {
    ...direct,
    url,
    actor: "ann (admin, token)",
    start: (words, env) => direct.start(words, { ...laptop, ...env }),
    run: (words, env) => direct.run(words, { ...laptop, ...env }),
    async remove() {
      await nginx?.stop();
      await running.stop();
      await direct.remove();
    },
  };
}
