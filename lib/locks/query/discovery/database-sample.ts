import { maskIds } from "@/lib/contract";
import type { Clock } from "@/lib/engine/core";
import type { KeyScanner, Master } from "@/lib/masters";
import { isHelperKey, isNameTooLong } from "@/lib/masters/layouts";
import type { NodeKeySample } from "./groups";
import { PAGE_KEYS, pauseAfterRequest, SAMPLE_KEYS, SAMPLE_MS_MAX, sampleOf } from "./node-sample";

const DATABASES_MAX = 16;
/** The most keys read among names that differ only in an ID, so that a large cache does not fill the sample. */
const ALIKE_MAX = 50;

interface SampledDatabase {
  readonly database: number;
  readonly keys: number;
  /** Every key was read. */
  readonly complete: boolean;
  readonly samples: readonly NodeKeySample[];
}

/** Samples a node's other databases, which share the time limit of one sample. Never rejects. */
export async function sampleDatabases(
  master: Master,
  clock: Clock,
): Promise<{ readonly databases: readonly SampledDatabase[]; readonly problems: readonly string[] }> {
  const databases: SampledDatabase[] = [];
  const problems = new Set<string>();
  const report = (reason: string): void => void problems.add(`${master.id}: ${reason}`);
  const sampleServer = async (scanner: KeyScanner): Promise<void> => {
    const server = await scanner.open();
    if (server.kind === "failed") return report(server.reason);
    if (server.databases === null) return report("its databases cannot be listed; grant the Redis user +info");
    const others = [...server.databases].filter(([database]) => database !== master.database);
    if (others.length > DATABASES_MAX) report(`only ${DATABASES_MAX} of ${others.length} databases were sampled`);
    const chosen = others.slice(0, DATABASES_MAX);
    const endAt = clock.now() + SAMPLE_MS_MAX;
    for (const [index, [database, keys]] of chosen.entries()) {
      const limitMs = (endAt - clock.now()) / (chosen.length - index);
      const { failure, ...sample } = await sampleDatabase({ master, scanner, clock }, database, limitMs);
      if (failure !== null) report(failure);
      databases.push({ database, keys, ...sample });
    }
  };
  const scanners = (await master.createKeyScanners?.()) ?? [];
  await Promise.all(scanners.map((scanner) => sampleServer(scanner).finally(() => scanner.close())));
  return { databases, problems: [...problems] };
}

async function sampleDatabase(
  { master, scanner, clock }: { readonly master: Master; readonly scanner: KeyScanner; readonly clock: Clock },
  database: number,
  limitMs: number,
): Promise<Pick<SampledDatabase, "complete" | "samples"> & { readonly failure: string | null }> {
  const endAt = clock.now() + limitMs;
  const samples: NodeKeySample[] = [];
  const asked = new Set<string>();
  const alike = new Map<string, number>();
  const isWanted = (name: string): boolean => {
    if (asked.has(name) || isNameTooLong(name)) return false;
    const masked = maskIds(name);
    const count = (alike.get(masked) ?? 0) + 1;
    alike.set(masked, count);
    if (count <= ALIKE_MAX) asked.add(name);
    return asked.has(name);
  };
  let complete = true;
  for (let cursor = "0"; asked.size < SAMPLE_KEYS && clock.now() < endAt;) {
    const sentAt = clock.now();
    const page = await scanner.scan(database, cursor, "*", PAGE_KEYS);
    if (page.kind !== "page") return { samples, complete: false, failure: describeFailure(page) };
    const answer = await scanner.read(database, page.names.filter(isWanted));
    if (answer.kind !== "readings") return { samples, complete: false, failure: describeFailure(answer) };
    for (const reading of answer.readings)
      if (!isHelperKey(reading.resource, reading.type)) samples.push(sampleOf(master, reading));
    complete &&= answer.readings.filter(({ type }) => type !== "unknown").length === page.names.length;
    cursor = page.cursor;
    if (cursor === "0") return { samples, complete, failure: null };
    await pauseAfterRequest(clock, clock.now() - sentAt);
  }
  return { samples, complete: false, failure: null };
}

function describeFailure({ reason }: { readonly kind: string; readonly reason?: string }): string {
  return reason ?? "the server refuses SELECT";
}
