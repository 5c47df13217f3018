import { parseArgs } from "node:util";
import { oneOf, wholeNumber } from "../../support/console/command";
import { type ClientKind, ENGINES, hasGuard, isEngine, LIBRARIES } from "./clients";
import { NEMESES, type NemesisKind, REMEMBERING, SHIMMED } from "./plan";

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
  [--readme]                puts the table of all scenarios and clients into test/tools/fault/README.md`;

/** @throws RangeError or TypeError that names the argument */
export function faultArguments(argv: readonly string[]): FaultArguments {
  const option = { type: "string" } as const;
  const options = {
    ...{ seconds: option, seed: option, nodes: option, workers: option, contenders: option, ttl: option },
    ...{ client: option, guard: option, nemesis: option, scenario: option, "node-timeout": option },
    readme: { type: "boolean" } as const,
    fair: { type: "boolean" } as const,
  };
  const { values } = parseArgs({ args: [...argv], options });
  const whole = (
    name: Exclude<keyof typeof options, "readme" | "fair">,
    fallback: number,
    least: number,
    most: number,
  ): number => wholeNumber(name, values[name], { fallback, least, most });
  const client = clientOf(values.client, values.guard);
  const isForReadme = values.readme === true;
  if (isForReadme && (values.scenario !== "all" || client !== null)) {
    throw new RangeError("--readme writes the whole table: give --scenario all, and no --client or --guard");
  }
  const isFair = values.fair === true;
  if (isFair && (!isEngine(client ?? "engine") || values.scenario !== undefined)) {
    throw new RangeError("--fair is for random faults on the engine: no other client, and no scenario");
  }
  return {
    seconds: whole("seconds", 30, 1, 86_400),
    seed: whole("seed", Number(process.hrtime.bigint() % 1_000_000n), 0, 2 ** 32 - 1),
    nodes: whole("nodes", 5, 1, 15),
    workers: whole("workers", 2, 1, 16),
    contenders: whole("contenders", 3, 1, 64),
    ttlMs: whole("ttl", 1500, 100, 60_000),
    nodeTimeoutMs: whole("node-timeout", values.scenario === undefined ? 100 : 250, 1, 10_000),
    client,
    nemeses: nemesesOf(values.nemesis, client ?? "engine"),
    areNemesesNamed: !["none", "all", undefined].includes(values.nemesis),
    isFair,
    scenario: values.scenario ?? null,
    isForReadme,
  };
}

function clientOf(name: string | undefined, guard: string | undefined): ClientKind | null {
  if (name === undefined && guard === undefined) return null;
  const client = oneOf("client", name ?? "engine", ["engine", ...LIBRARIES] as const);
  const mode = oneOf("guard", guard ?? "auto", ["auto", "full", "off"] as const);
  return client === "engine" ? ENGINES[mode] : client;
}

function nemesesOf(text: string | undefined, client: ClientKind): readonly NemesisKind[] {
  if (text === undefined) return hasGuard(client) ? NEMESES : REMEMBERING;
  if (text === "none") return [];
  if (text === "all") return NEMESES;
  return text.split(",").map((name) => oneOf("nemesis", name, NEMESES));
}
