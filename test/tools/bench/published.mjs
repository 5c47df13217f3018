// What the documentation shows of a benchmark. The command itself prints every figure.

import { headlineOf } from "./headline.mjs";
import { markdownOf } from "./markdown.mjs";

/** The keys of times, rates, shares and sizes. Other numbers are counts or settings, which are exact. */
const MEASURED = /(Ms| ms|Seconds|Percent|Mb)$|(^p|P)er[A-Z]|^ratio$|^timesBareSet$/;

const PUBLISHED = {
  throughput: (rows) =>
    headlineOf(rows.filter(({ masters, concurrency }) => masters === 5 && [1, 100].includes(concurrency))),
  degraded: (rows) => markdownOf(pivot(guarded(rows), "fault", acquiresOf)),
  contention: contentionOf,
  cost: (rows) => markdownOf(omitColumns(rows, /^(commands|ratio|samples|countedWith)$/)),
  holders: (rows) =>
    markdownOf(omitColumns(rows, /^(holds|reportedAsPossible|commandsPerSecond|heapAtStartMb|heapHalfwayMb)$/)),
  cache: (rows) =>
    markdownOf(
      omitColumns(
        rows.filter(({ variant }) => variant !== undefined),
        /^(build|run|expiries|reruns)$/,
      ),
    ),
};

/** @param {string} name of the benchmark @param {readonly object[]} rows @returns {string} in Markdown */
export function publishedOf(name, rows) {
  return (PUBLISHED[name] ?? markdownOf)(rows.map(roundMeasurements));
}

/** Two runs rarely agree in more than two significant digits. */
function roundMeasurements(row) {
  const round = (key, value) =>
    typeof value === "number" && MEASURED.test(key) ? Number(value.toPrecision(2)) : value;
  return Object.fromEntries(Object.entries(row).map(([key, value]) => [key, round(key, value)]));
}

/** @param {readonly object[]} rows @param {RegExp} keys */
function omitColumns(rows, keys) {
  return rows.map((row) => Object.fromEntries(Object.entries(row).filter(([key]) => !keys.test(key))));
}

/** The setups in which the most calls give up: separate instances, and a guest beside callers that never pause. */
function contentionOf(rows) {
  const competing = rows
    .filter(({ callers }) => callers === "5 × 10 apart")
    .map(({ masters, subject, share, jain, failed }) => ({
      masters,
      subject,
      grantsPercent: Math.round(100 * share),
      fairness: Number.isFinite(jain) ? jain.toFixed(2) : "–",
      gaveUpPercent: Math.round(100 * failed),
    }));
  const visited = rows
    .filter(({ callers }) => callers === "10 without")
    .map((row) => ({
      masters: row.masters,
      busyProcess: row.subject,
      calls: row.guestCalls,
      granted: row.guestGranted,
    }));
  return `${markdownOf(competing)}\n\nCalls of redlock 5 beside one busy process:\n\n${markdownOf(visited)}`;
}

/** Without the guard the figures are nearly the same, see `throughput`. */
function guarded(rows) {
  return rows.filter(({ subject }) => subject !== "engine-guards-off");
}

/** One row per subject, one column for each value of `column`. */
function pivot(rows, column, cellOf) {
  const subjects = [...new Set(rows.map(({ subject }) => subject))];
  return subjects.map((subject) => {
    const own = rows.filter((row) => row.subject === subject);
    return { subject, ...Object.fromEntries(own.map((row) => [row[column], cellOf(row)])) };
  });
}

function acquiresOf({ perSecond, neverSettled, refusedAfterMs }) {
  if (perSecond > 0) return figure(perSecond);
  return neverSettled > 0 ? "no reply" : `fails after ${figure(refusedAfterMs)} ms`;
}

function figure(value) {
  return Math.round(value).toLocaleString("en-US");
}
