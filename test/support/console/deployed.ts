// Runs the installed package with the settings that a container would get, but as a plain process.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { onTestFinished } from "vitest";
import { parseAllDocuments } from "yaml";
import { until } from "../until";
import { environmentIn, instructionsIn } from "./containerfile";
import { START_MS_MAX } from "./installed";

type Settings = Readonly<Record<string, string>>;

const manifest = ["kubernetes.yaml", "kubernetes-volume.yaml"].flatMap((name) =>
  parseAllDocuments(readFileSync(`lib/server/deploy/${name}`, "utf8")).map((each) => each.toJS()),
);
export const KUBERNETES = Object.fromEntries(manifest.map((each) => [each.kind, each]));
const [container] = KUBERNETES.Deployment.spec.template.spec.containers;
const image = environmentIn(instructionsIn(readFileSync("lib/server/deploy/Containerfile", "utf8")));

/** What the manifest sets in addition to the user's Secret. */
export const POD_SETTINGS: Settings = Object.fromEntries(
  container.env.map(({ name, value }: Settings) => [name, value]),
);

interface Deployed {
  readonly child: ChildProcess;
  /** Empty if the console refused to start. */
  readonly url: string;
  readonly output: string;
  readonly closed: Promise<unknown[]>;
}

/** @param volume the folder that stands for `/data` */
export async function startDeployed(command: string, volume: string, settings: Settings): Promise<Deployed> {
  const env = {
    NODE_ENV: "production" as const,
    PATH: process.env.PATH,
    ...image,
    ...settings,
    PORT: "0",
    REDLOCK_DATA_DIR: volume,
  };
  const child = spawn(command, { cwd: volume, env });
  const closed = once(child, "close");
  onTestFinished(async () => {
    child.kill("SIGKILL");
    await closed;
  });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  const findUrl = (): string => /Redlock Console: (http:\/\/[\d.]+:\d+)/.exec(output)?.[1] ?? "";
  await until(() => findUrl() !== "" || child.stderr.closed, "the console to start", START_MS_MAX);
  return { child, url: findUrl(), output, closed };
}

/** The statuses of the manifest's probes. The kubelet sends the pod's address as the host, and no login. */
export function runProbes(url: string): Promise<number[]> {
  const headers = { host: `10.244.0.7:${image.PORT}` };
  return Promise.all(
    [container.startupProbe, container.livenessProbe, container.readinessProbe].map(async ({ httpGet }) => {
      const [response] = await once(get(url + httpGet.path, { headers, agent: false }), "response");
      return response.resume().statusCode;
    }),
  );
}
