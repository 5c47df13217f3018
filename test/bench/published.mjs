// What the documentation shows of a benchmark. The command itself prints every figure.

import { headlineOf } from "./headline.mjs";
import { inWords, markdownOf } from "./markdown.mjs";

const LEFT_OUT_OF_MIRROR = /SCAN alone|\b10000 locks|, one node$|idle/;
const LEFT_OUT_OF_PAGE = /server|wheel|standing/;

const PUBLISHED = {
  throughput: headlineOf,
  lone: (rows) => markdownOf(guarded(rows)),
  degraded: (rows) => markdownOf(pivot(guarded(rows), "fault", acquiresOf)),
  contention: contentionOf,
  cost: (rows) => markdownOf(rows.map(({ commands: _, ...row }) => row)),
  // The larger size, all nodes, and under load.
  mirror: (rows) => listOf(rows.filter((row) => !LEFT_OUT_OF_MIRROR.test(`${row.method} ${row.what}`))),
  page: (rows) => listOf(rows.filter(({ what }) => !LEFT_OUT_OF_PAGE.test(what)).map(({ locks: _, ...row }) => row)),
};

/** @param {string} name of the benchmark @param {readonly object[]} rows @returns {string} in Markdown */
export function publishedOf(name, rows) {
  return (PUBLISHED[name] ?? markdownOf)(rows);
}

/** A table for each number of masters, and one for the guest. */
function contentionOf(rows) {
  const percent = (share) => `${Math.round(100 * share)} %`;
  const index = (jain) => (Number.isFinite(jain) ? jain.toFixed(2) : "–");
  const own = (row) => `${percent(row.share)} · ${index(row.jain)} · ${percent(row.failed)}`;
  const tables = [...new Set(rows.map(({ masters }) => masters))].map((masters) => {
    const some = rows.filter((row) => row.masters === masters && row.guestCalls === null);
    return `${masters === 1 ? "One master" : `${masters} masters`}:\n\n${markdownOf(pivot(some, "callers", own))}`;
  });
  const visited = rows
    .filter(({ guestCalls }) => guestCalls !== null)
    .map((row) => ({ ...row, column: `${row.callers}, ${row.masters === 1 ? "1 master" : `${row.masters} masters`}` }));
  const guest = markdownOf(pivot(visited, "column", (row) => `${row.guestGranted} of ${row.guestCalls}`));
  return [...tables, `Calls of redlock 5 that got the lock beside one busy process:\n\n${guest}`].join("\n\n");
}

/** Without the guard the figures are nearly the same, see `throughput`. */
function guarded(rows) {
  return rows.filter(({ subject }) => subject !== "engine-guards-off");
}

/** One table for rows that have different figures. */
function listOf(rows) {
  return markdownOf(rows.map(({ what, ...figures }) => ({ measurement: what, results: inWords(figures) })));
}

/** One row per subject, one column for each value of `column`. */
function pivot(rows, column, cellOf) {
  const subjects = [...new Set(rows.map(({ subject }) => subject))];
  return subjects.map((subject) => {
    const own = rows.filter((row) => row.subject === subject);
    return { subject, ...Object.fromEntries(own.map((row) => [row[column], cellOf(row)])) };
  });
}

function acquiresOf({ perSecond, neverSettled }) {
  if (perSecond > 0) return figure(perSecond);
  return neverSettled > 0 ? "no reply" : "fails immediately";
}

function figure(value) {
  return Math.round(value).toLocaleString("en-US");
}
