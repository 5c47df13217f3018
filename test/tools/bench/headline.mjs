// The benchmark of throughput in one small table, for the documentation.

const TITLES = {
  "engine-default": "**this engine**, default settings",
  "engine-default-guard-off": "this engine, guard `off`",
  engine: "this engine, guard `full`",
  "engine-fencing": "this engine, guard `full` and fencing tokens",
  "redlock-5": "redlock 5 beta",
  "redlock-4": "redlock 4",
  sesamecare: "@sesamecare-oss/redlock",
  "redis-kit": "@redis-kit/lock",
  "resp-bound": "minimal client without safety checks",
};

/**
 * @param {readonly { subject: string, masters: number, concurrency: number, cyclesPerSecond: number, clientCpuUsPerCycle: number }[]} rows of `throughput`
 * @returns {string} per number of masters a table with one row per client and one column per number of locks at a time, in Markdown
 */
export function headlineOf(rows) {
  return [...new Set(rows.map(({ masters }) => masters))]
    .map((masters) =>
      formatTable(
        rows.filter((row) => row.masters === masters),
        masters,
      ),
    )
    .join("\n\n");
}

function formatTable(rows, masters) {
  const columns = [...new Set(rows.map(({ concurrency }) => concurrency))];
  const busiest = columns.includes(100) ? 100 : columns.at(-1);
  const lines = Object.keys(TITLES).flatMap((subject) => {
    const own = rows.filter((row) => row.subject === subject);
    if (own.length === 0) return [];
    const speeds = columns.map((column) => whole(own.find((row) => row.concurrency === column)?.cyclesPerSecond));
    const cpuUs = own.find((row) => row.concurrency === busiest)?.clientCpuUsPerCycle;
    return [`| ${[TITLES[subject], ...speeds, whole(cpuUs)].join(" | ")} |`];
  });
  const head = [
    `Locks per second, ${masters} ${masters === 1 ? "master" : "masters"}`,
    ...columns.map((column) => `${whole(column)} at a time`),
  ];
  return [
    `| ${head.join(" | ")} | client CPU per lock at ${busiest}, µs |`,
    `|---|${"---:|".repeat(columns.length + 1)}`,
    ...lines,
  ].join("\n");
}

function whole(value) {
  return value === undefined ? "–" : Math.round(value).toLocaleString("en-US");
}
