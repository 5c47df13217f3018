import { beforeAll, expect, onTestFinished, test } from "vitest";
import { forceExpireAnswerSchema } from "@/lib/api/actions";
import { metrics } from "@/lib/server";
import { dataOf } from "../../support/console/api";
import { apiConsole, FINGERPRINT, startConsoleForTest } from "../../support/console/api-console";
import { DASHBOARD, evaluate, interpolate, type Panel, type Targets } from "../../support/console/prometheus";
import { settled } from "../../support/console/settled";
import { startRedisServers } from "../../support/servers/redis-server";
import { TestSentinels } from "../../support/servers/sentinels";
import { until } from "../../support/until";

// What the supplied dashboard and rules show for the metrics of real consoles.

const api = apiConsole(3);
const TILES = DASHBOARD.panels.filter(({ type }) => type === "stat");
const GREEN = ["Yes green", "0 green", "0 green", "0 green"];
const UNKNOWN = Array(4).fill("Unknown text");
let healthy: string;

async function scrape(): Promise<string> {
  return (await metrics(new Request("http://127.0.0.1:3000/metrics"))).text();
}

beforeAll(async () => {
  await until(async () => /^redlock_reading_complete 1$/m.test(await scrape()), "every node to be read");
  healthy = await scrape();
});

/** The healthy console's metrics, with other values for some series. */
function withValues(values: Readonly<Record<string, number>>): string {
  for (const series of Object.keys(values)) expect(healthy).toContain(`\n${series} `);
  return healthy.replace(/^(\w\S*) \S+$/gm, (line, series) =>
    series in values ? `${series} ${values[series]}` : line,
  );
}

/** The text and color that Grafana gives a value. */
function render({ fieldConfig: { defaults } }: Panel, value: number): string {
  const color = defaults.thresholds?.steps.findLast((step) => step.value === null || value >= step.value)?.color;
  return `${defaults.mappings?.[0]?.options[value]?.text ?? value} ${color}`;
}

/** The tiles and the firing alerts at one minute, and every alert that has fired until then. */
function look(targets: Targets, minute: number, cluster?: string) {
  const firing = 'ALERTS{alertstate="firing"}';
  const tileQueries = TILES.map(({ targets: [first] }) => interpolate(first?.expr ?? "", cluster));
  const [now = [], ever = [], ...tiles] = evaluate(targets, minute, [
    firing,
    `last_over_time(${firing}[1w])`,
    ...tileQueries,
  ]);
  const [alerts, fired] = [now, ever].map((samples) =>
    samples.map(({ labels }) => `${labels.alertname} ${labels.instance ?? ""}`.trim()).sort(),
  );
  const shown = TILES.map((panel, index) => tiles[index]?.map(({ value }) => render(panel, value)).join(", "));
  return { tiles: shown, alerts, fired };
}

/** The value of each line in each graph at one minute, by title and legend. */
function readGraphs(targets: Targets, minute: number): Record<string, Record<string, number>> {
  const graphs = DASHBOARD.panels.filter(({ type }) => type === "timeseries");
  const queries = graphs.flatMap(({ title, targets }) => targets.map((target) => ({ title, ...target })));
  const results = evaluate(
    targets,
    minute,
    queries.map(({ expr }) => interpolate(expr)),
  );
  const lines = Object.fromEntries(graphs.map(({ title }): [string, Record<string, number>] => [title, {}]));
  for (const [index, { title, legendFormat }] of queries.entries())
    for (const { labels, value } of results[index] ?? []) {
      const legend = legendFormat
        .replace(/\{\{(\w+)\}\}/g, (_, name) => labels[name] ?? "")
        .replace(/ +/g, " ")
        .trim();
      expect(lines[title], "two lines with one legend").not.toHaveProperty([legend]);
      lines[title] = { ...lines[title], [legend]: value };
    }
  return lines;
}

test("tiles query the present, and are not green without data", () => {
  expect(TILES.map(({ targets }) => targets.map(({ instant }) => instant))).toEqual(Array(4).fill([true]));
  // Grafana colors a missing value with the first step.
  expect(TILES.map(({ fieldConfig }) => fieldConfig.defaults.thresholds?.steps[0]?.color)).toEqual(
    Array(4).fill("text"),
  );
});

test("a killed console of two is reported for as long as it is down, and the tiles show the other's view", () => {
  const stuck = withValues({ 'redlock_alerts{cause="stuck"}': 1 });
  const quorum = "redlock_quorum 2";
  expect(
    look(
      {
        a: [
          [9, stuck],
          [21, healthy],
        ],
        b: [
          [9, stuck],
          [21, "down"],
        ],
      },
      20,
    ),
  ).toMatchObject({
    tiles: GREEN,
    alerts: ["RedlockConsoleUnreachable b"],
  });
  // Longer than any range in the rules.
  const minutes = 25 * 60;
  expect(
    look(
      {
        a: [[minutes, quorum]],
        b: [
          [5, quorum],
          [minutes, "down"],
        ],
      },
      minutes - 1,
    ).alerts,
  ).toEqual(["RedlockConsoleUnreachable b"]);
});

test.each(["down", "absent"])("when every console is %s, one alert fires and every tile is unknown", (state) => {
  const phases = [
    [10, healthy],
    [20, state],
  ] as const;
  for (const targets of [{ a: phases }, { a: phases, b: phases }] as Targets[]) {
    expect(look(targets, 9)).toMatchObject({ tiles: GREEN, alerts: [] });
    expect(look(targets, 25)).toMatchObject({ tiles: UNKNOWN, fired: ["RedlockConsoleDown"] });
    expect(Object.values(readGraphs(targets, 25)).flatMap(Object.keys)).toEqual([]);
  }
});

test("a console that leaves service discovery is reported", () => {
  expect(look({ a: [[60, healthy]], b: [[30, healthy]] }, 40).alerts).toEqual(["RedlockConsoleMissing"]);
});

test.each<[string, () => Targets]>([
  [
    "a restart of each",
    () => ({
      a: [
        [20, healthy],
        [2, "down"],
        [38, healthy],
      ],
      b: [
        [23, healthy],
        [2, "down"],
        [35, healthy],
      ],
    }),
  ],
  [
    "a replaced pod",
    () => ({
      a: [
        [20, healthy],
        [1, "down"],
      ],
      b: [
        [21, "absent"],
        [1, "down"],
        [38, healthy],
      ],
    }),
  ],
  [
    "a rolling update with an extra pod that starts slowly",
    () => ({
      a: [
        [30, healthy],
        [1, "down"],
      ],
      b: [
        [38, healthy],
        [1, "down"],
      ],
      c: [
        [20, "absent"],
        [8, "down"],
        [32, healthy],
      ],
      d: [
        [31, "absent"],
        [1, "down"],
        [28, healthy],
      ],
    }),
  ],
  [
    "another program in the same job that is down",
    () => ({
      a: [[60, healthy]],
      b: [
        [20, "other 1"],
        [40, "down"],
      ],
    }),
  ],
])("no alert fires for %s", (_, targets) => {
  expect(look(targets(), 59)).toEqual({ tiles: GREEN, alerts: [], fired: [] });
});

test("two consoles of one cluster show and alert as one does", () => {
  const holds = (count: number) => `${healthy}redlock_holds_total{pattern="a:*"} ${count}\n`;
  const troubled = withValues({
    redlock_spare_nodes: 0,
    redlock_unavailable_nodes: 1,
    'redlock_locks{verdict="held"}': 7,
    'redlock_alerts{cause="stuck"}': 2,
    'redlock_alerts{cause="no_expiry"}': 3,
    'redlock_incidents_total{cause="restarted"}': 1,
    'redlock_node_quarantine_seconds{node="a"}': 60,
  });
  const phases = [
    [10, holds(0)],
    [10, `${troubled}redlock_holds_total{pattern="a:*"} 60\n`],
  ] as const;
  const both = { a: phases, b: phases };
  expect(look(both, 15)).toMatchObject({
    tiles: ["Yes green", "2 red", "3 red", "1 red"],
    alerts: ["LockWithoutExpiry", "NodeQuarantined", "OneFailureAway", "StuckLock", "TwoHolders"].map(
      (name) => `Redlock${name}`,
    ),
  });
  // These two are measured from each console.
  const { "Node latency": latency, "Node clock offset": offset, ...shared } = readGraphs(both, 11);
  expect(readGraphs({ a: phases }, 11)).toMatchObject(shared);
  expect(shared).toMatchObject({
    "Locks by verdict": { held: 7 },
    "Acquire rate by family": { "a:*": expect.any(Number) },
  });
  for (const lines of [latency, offset])
    expect(Object.keys(lines ?? {})).toEqual(expect.arrayContaining(["a from a", "a from b"]));
});

test("a cluster whose console is down stays on the dashboard, and the variable selects each cluster", () => {
  const named = healthy.replace(/^(redlock_\w+)(?:\{(.*)\})? /gm, '$1{cluster="default",$2} ');
  const targets: Targets = {
    a: [[20, healthy]],
    b: [
      [5, named],
      [15, "down"],
    ],
  };
  const { query, regex } = DASHBOARD.templating.list[1] ?? { query: { query: "" }, regex: "" };
  const [options = []] = evaluate(targets, 15, [interpolate(query.query.replace("query_result", ""))]);
  const values = options.map(
    ({ labels }) => new RegExp(regex.slice(1, -1)).exec(`cluster="${labels.cluster}"`)?.groups?.value,
  );
  expect(values.map((value) => look(targets, 15, value).tiles)).toEqual([GREEN, UNKNOWN]);
  expect(look(targets, 15).tiles[0]).toBe("Yes green, Unknown text");
});

test("an outage is red, with unknown counts, unless another console reaches the nodes", async () => {
  await api.ownConsole();
  for (const name of ["a", "b"]) await api.server(name).kill();
  await expect.poll(scrape).toMatch(/^redlock_spare_nodes -1$.*^redlock_reading_complete 0$/ms);
  const phases = [[6, await scrape()]] as const;
  expect(look({ a: phases, b: phases }, 5)).toMatchObject({
    tiles: ["No red", ...UNKNOWN.slice(1)],
    alerts: ["RedlockNoQuorum"],
  });
  expect(look({ a: phases, b: [[6, healthy]] }, 5)).toMatchObject({
    tiles: ["Consoles disagree orange", ...GREEN.slice(1)],
    alerts: ["RedlockNoQuorum"],
  });
});

test.each([
  ["one server", "off", GREEN, []],
  ["Sentinel", "off", GREEN, []],
  ["Sentinel", "full", ["Not with the restart guard orange", ...GREEN.slice(1)], ["RedlockNodeQuarantined"]],
])("%s with the guard %s shows whether applications can lock", async (setup, guard, tiles, fired) => {
  const [servers, sentinels] = [await startRedisServers(1), new TestSentinels()];
  onTestFinished(() => sentinels.stop().then(servers.stop));
  const [sentinel] = setup === "Sentinel" ? await sentinels.start("main", servers.servers) : [];
  const url = sentinel === undefined ? servers.servers[0]?.url : `sentinel://127.0.0.1:${sentinel.port}/main`;
  await startConsoleForTest((env) => Object.assign(env, { REDLOCK_NODES: url, REDLOCK_GUARD: guard }));
  await settled();
  const quarantined = `^redlock_node_conditions\\{condition="quarantined"\\} ${fired.length}$`;
  await expect.poll(scrape).toMatch(new RegExp(`^redlock_spare_nodes 0$.*${quarantined}`, "ms"));
  const targets: Targets = { a: [[16, await scrape()]] };
  expect(look(targets, 15)).toMatchObject({ tiles, fired });
  expect(readGraphs(targets, 15)["Node availability"]).toEqual({
    spare: 0,
    unavailable: 0,
    "quarantined or drained": fired.length,
  });
});

test("the first force-expire, refusal and vote after a start are in the graphs", async () => {
  await api.ownConsole();
  await api.setByHand("orders:1");
  await settled();
  const before = await scrape();
  expect(before).toContain('redlock_actions_total{action="lock.force_expired",outcome="expired",reason=""} 0');
  const body = { fingerprint: FINGERPRINT, reason: "the worker has stopped" };
  await api.act("orders:1", "revoke", { ...body, fingerprint: "0".repeat(FINGERPRINT.length) });
  await dataOf(api.remove("orders:1", "force-expire", body), forceExpireAnswerSchema);
  await api.acquire("orders:2");
  const after = await scrape();
  const targets: Targets = {
    a: [
      [10, before],
      [10, after],
      [6, "down"],
      [10, after],
    ],
    b: [[36, healthy]],
  };
  const graphs = readGraphs(targets, 11);
  const once = expect.closeTo(1, 0);
  expect(graphs.Actions).toEqual({
    "lock.force_expired expired": once,
    "lock.revoked refused": once,
    "lock.acquired acquired": once,
  });
  expect(graphs["Console votes by node"]).toEqual({ "a granted": 1, "b granted": 1, "c granted": 1 });
  // They are not counted again, also after a gap in the scrapes.
  for (const minute of [16, 27]) expect(readGraphs(targets, minute).Actions).toEqual({});
});
