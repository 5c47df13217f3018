import { parseArgs } from "node:util";
import { oneOf, wholeNumber } from "../../support/console/command";
import { type ClientKind, ENGINES, hasGuard, isEngine, LIBRARIES } from "./clients";
import { NEMESES, type NemesisKind, REMEMBERING, SHIMMED } from "./plan";
import { SINGLE_FAULTS, type SingleFault } from "./single-faults";

/** The arguments of `npm run fault`. */
export interface FaultArguments {
  readonly seconds: number;
  readonly seed: number;
  readonly nodes: number;
  readonly workers: number;
  readonly contenders: number;
  readonly ttlMs: number;
  /** Of `engine-full`. Wider for scenarios: a single late vote may decide what becomes of them. */
  readonly nodeTimeoutMs: number;
  /** Null: not said. */
  readonly client: ClientKind | null;
  readonly nemeses: readonly NemesisKind[];
  /** Named one by one: then none may be left out for want of what it needs. */
  readonly areNemesesNamed: boolean;
  /** Whether most acquires of the engine are fair, beside others that are not. */
  readonly isFair: boolean;
  /** Names of scripted scenarios, or `all`; null = random faults. */
  readonly scenario: string | null;
  /** The faults that `--single` names; null without it. */
  readonly singleFaults: readonly SingleFault[] | null;
  /** Whether `--restarts` was given. */
  readonly isRestarts: boolean;
  /** The table goes into this folder's README.md, too. */
  readonly isForReadme: boolean;
}

export const USAGE = `npm run fault -- [--seconds 30] [--seed N] [--nodes 5] [--workers 2] [--contenders 3] [--ttl 1500]
  [--client engine|${LIBRARIES.join("|")}]
  [--guard auto|full|off]   of the engine (default: auto, with no option set)
  [--node-timeout 100]      with --guard full
  [--nemesis none | ${NEMESES.join(",")}]
                            (default: all; without the guard, and for the libraries, all in which no node forgets;
                            ${SHIMMED.join(" and ")} need a C compiler)
  [--fair]                  most clients of the engine queue for their locks, beside others that do not
  [--scenario all | NAME]   scripted faults instead of random ones, as a table
  [--readme]                puts the table of all scenarios and clients into test/tools/fault/README.md

With no option set, and holders that stop at their signal:
npm run fault -- --single all|${SINGLE_FAULTS.map(({ name }) => name).join("|")}
  [--ttl 30000] [--client NAME] [--guard off]
                            the faults of one Redis, as a table
npm run fault -- --restarts [--seconds 600] [--nodes 5] [--workers 3] [--ttl 5000] [--seed N] [--client NAME] [--guard off]
                            random kills and empty restarts`;

/** The defaults of each kind of run, and the options that it has no use for. */
const MODES = {
  single: {
    seconds: 30,
    workers: 2,
    ttlMs: 30_000,
    refuses: ["restarts", "scenario", "nemesis", "fair", "contenders", "node-timeout", "nodes", "workers", "seconds"],
  },
  restarts: {
    seconds: 600,
    workers: 3,
    ttlMs: 5000,
    refuses: ["scenario", "nemesis", "fair", "contenders", "node-timeout"],
  },
  other: { seconds: 30, workers: 2, ttlMs: 1500, refuses: [] },
} as const;

/** @throws RangeError or TypeError that names the argument */
export function faultArguments(argv: readonly string[]): FaultArguments {
  const option = { type: "string" } as const;
  const options = {
    ...{ seconds: option, seed: option, nodes: option, workers: option, contenders: option, ttl: option },
    ...{ client: option, guard: option, nemesis: option, scenario: option, "node-timeout": option },
    single: option,
    restarts: { type: "boolean" } as const,
    readme: { type: "boolean" } as const,
    fair: { type: "boolean" } as const,
  };
  const { values } = parseArgs({ args: [...argv], options });
  const whole = (
    name: Exclude<keyof typeof options, "readme" | "fair" | "restarts">,
    fallback: number,
    least: number,
    most: number,
  ): number => wholeNumber(name, values[name], { fallback, least, most });
  const client = clientOf(values.client, values.guard);
  const mode = (["single", "restarts"] as const).find((name) => values[name] !== undefined) ?? "other";
  const defaults = MODES[mode];
  for (const name of defaults.refuses) {
    if (values[name] !== undefined) throw new RangeError(`--${mode} cannot be combined with --${name}`);
  }
  if (mode !== "other" && client === "engine-full") {
    throw new RangeError(`--${mode} cannot be combined with --guard full`);
  }
  const isForReadme = values.readme === true;
  if (isForReadme && (values.scenario !== "all" || client !== null)) {
    throw new RangeError("--readme writes the whole table: give --scenario all, and no --client or --guard");
  }
  const isFair = values.fair === true;
  if (isFair && (!isEngine(client ?? "engine") || values.scenario !== undefined)) {
    throw new RangeError("--fair is for random faults on the engine: no other client, and no scenario");
  }
  return {
    seconds: whole("seconds", defaults.seconds, 1, 86_400),
    seed: whole("seed", Number(process.hrtime.bigint() % 1_000_000n), 0, 2 ** 32 - 1),
    nodes: whole("nodes", 5, 1, 15),
    workers: whole("workers", defaults.workers, 1, 16),
    contenders: whole("contenders", 3, 1, 64),
    ttlMs: whole("ttl", defaults.ttlMs, 100, 60_000),
    nodeTimeoutMs: whole("node-timeout", values.scenario === undefined ? 100 : 250, 1, 10_000),
    client,
    nemeses: nemesesOf(values.nemesis, client ?? "engine"),
    areNemesesNamed: !["none", "all", undefined].includes(values.nemesis),
    isFair,
    scenario: values.scenario ?? null,
    singleFaults: values.single === undefined ? null : findSingleFaults(values.single),
    isRestarts: mode === "restarts",
    isForReadme,
  };
}

function clientOf(name: string | undefined, guard: string | undefined): ClientKind | null {
  if (name === undefined && guard === undefined) return null;
  const client = oneOf("client", name ?? "engine", ["engine", ...LIBRARIES] as const);
  const mode = oneOf("guard", guard ?? "auto", ["auto", "full", "off"] as const);
  return client === "engine" ? ENGINES[mode] : client;
}

function findSingleFaults(text: string): readonly SingleFault[] {
  const wanted = oneOf("single", text, ["all", ...SINGLE_FAULTS.map(({ name }) => name)]);
  return SINGLE_FAULTS.filter(({ name }) => wanted === "all" || wanted === name);
}

function nemesesOf(text: string | undefined, client: ClientKind): readonly NemesisKind[] {
  if (text === undefined) return hasGuard(client) ? NEMESES : REMEMBERING;
  if (text === "none") return [];
  if (text === "all") return NEMESES;
  return text.split(",").map((name) => oneOf("nemesis", name, NEMESES));
}
