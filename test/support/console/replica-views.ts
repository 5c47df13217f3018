import { afterAll, beforeAll } from "vitest";
import { clusterSchema, issueListSchema, lockDetailSchema, resourceIdOf } from "@/lib/contract";
import { callApi, dataOf } from "./api";
import { startConsoleForTest } from "./api-console";
import { type CommandLine, makeCommandLine } from "./command-line";

export const TOKEN = "0123456789abcdef0123456789abcdef";
export const OTHER_TOKEN = "fedcba9876543210fedcba9876543210";

/** One setup as a running console and as direct commands show it. */
export interface ReplicaViews {
  /** The output of a direct command, which knows nothing of the console. */
  direct(...words: readonly string[]): Promise<string>;
  groups(): Promise<NonNullable<ReturnType<typeof clusterSchema.parse>["nodes"][number]["servers"]>>;
  lock(name: string): Promise<ReturnType<typeof lockDetailSchema.parse>>;
  /** The kinds of the findings on a lock's page. */
  findings(name: string): Promise<string[]>;
  issues(): Promise<ReturnType<typeof issueListSchema.parse>["causes"]>;
}

/** @returns a function that starts a console for the running test */
export function replicaViews(): (nodes: string, env?: Readonly<Record<string, string>>) => Promise<ReplicaViews> {
  let commands: CommandLine;
  beforeAll(async () => {
    commands = await makeCommandLine();
  });
  afterAll(() => commands.remove());
  return async (nodes, more = {}) => {
    await startConsoleForTest((env) => Object.assign(env, { REDLOCK_NODES: nodes, ...more }));
    const lock: ReplicaViews["lock"] = (name) => dataOf(callApi(`locks/${resourceIdOf(name)}`), lockDetailSchema);
    return {
      async direct(...words) {
        const { out, err } = await commands.run(words, { REDLOCK_NODES: nodes });
        return out + err;
      },
      groups: async () =>
        (await dataOf(callApi("cluster"), clusterSchema)).nodes.flatMap(({ servers = [] }) => servers),
      lock,
      findings: async (name) => (await lock(name)).servers?.findings.map(({ kind }) => kind) ?? [],
      issues: async () => (await dataOf(callApi("causes"), issueListSchema)).causes,
    };
  };
}
