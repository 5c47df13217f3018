import { simulateTrace } from "@/test/support/scorecard/simulated-trace";
import type { Simulation } from "@/test/support/scorecard/simulation";
import { LOCK, type World } from "@/test/support/scorecard/world";

const TOKEN = "8f3a91c21b77d0ab8f3a91c25b77d0a";

/** Five holds of `holdS` seconds, then one whose connection closes `closeS` seconds after its start, while a client keeps trying. */
function closeWithWaiter(simulation: Simulation, holdS: number, closeS: number) {
  const { at } = simulation;
  const connect = simulateTrace(simulation);
  const [client, waiter] = [connect("10.4.1.17:51844"), connect("10.4.1.18:40112")];
  const startOf = (job: number): number => 3 + job * (holdS + 1);
  for (let job = 0; job <= 5; job += 1) at(startOf(job), () => client.acquire(LOCK, `${TOKEN}${job}`, 600_000));
  for (let job = 0; job < 5; job += 1) at(startOf(job) + holdS, () => client.release(LOCK));
  at(startOf(5) + closeS, client.close);
  simulation.retryingSince = startOf(5) + 1;
  for (let second = 1; second < 200; second += 1) at(startOf(5) + second, () => waiter.attempt(LOCK, `${TOKEN}f`));
  return { client, start: startOf(5) };
}

export const CONNECTION_WORLDS: readonly World[] = [
  {
    name: "an unexpected close of the holder's connection is a warning, and an open connection is none",
    only: { library: "unidentified" },
    identifiesHolders: true,
    story(simulation) {
      const { at } = simulation;
      const client = simulateTrace(simulation)("10.4.1.17:51844");
      for (let job = 1; job <= 6; job += 1) at(3 * job, () => client.acquire(LOCK, `${TOKEN}${job}`, 600_000));
      for (let job = 1; job <= 5; job += 1) at(3 * job + 2, () => client.release(LOCK));
      at(24, client.close);
    },
    expected: [
      { during: [20, 24], issues: [], evidence: { connection_closed: false } },
      { during: [32, 40], issues: ["warning stuck"], evidence: { connection_closed: true } },
    ],
  },
  {
    name: "a closed connection and a waiter make a lock stuck only once its age is unusual",
    row: 73,
    only: { library: "unidentified" },
    identifiesHolders: true,
    story: (simulation) => void closeWithWaiter(simulation, 40, 2),
    // The last hold begins at 208s, and is unusual after 120s.
    expected: [
      { during: [218, 320], issues: ["warning stuck"], status: ["suspect", "blocking"] },
      { during: [340, 350], issues: ["critical stuck"], status: "stuck" },
    ],
  },
  {
    name: "a closed connection and a waiter make a lock stuck after a missed renewal",
    row: 73,
    only: { library: "unidentified" },
    identifiesHolders: true,
    story(simulation) {
      const { client, start } = closeWithWaiter(simulation, 40, 26);
      for (let second = 5; second <= 25; second += 5)
        simulation.at(start + second, () => client.renew(LOCK, `${TOKEN}5`, 600_000));
    },
    expected: [
      { during: [262, 270], issues: ["critical stuck"], evidence: { stopped_renewing: true, held_long: false } },
    ],
  },
];
