/** What one console recorded of an event. */
export interface Report<Event> {
  readonly console: string;
  readonly event: Event;
}

interface Matching<Event> {
  /** Whether two reports can be about one event. */
  readonly isAlike: (a: Event, b: Event) => boolean;
  /** Whether they are two events if one console made both. */
  readonly isDistinct: (a: Event, b: Event) => boolean;
}

/** Groups the reports by event. The closest in time are joined first, so an event that repeats quickly is not taken for its neighbor. */
export function groupReports<Event extends { readonly at: number }>(
  reports: readonly Report<Event>[],
  { isAlike, isDistinct }: Matching<Event>,
): Report<Event>[][] {
  const conflicts = (a: Report<Event>, b: Report<Event>): boolean =>
    a.console === b.console && isDistinct(a.event, b.event);
  const pairs = reports.flatMap((a, index) =>
    reports
      .slice(index + 1)
      .filter((b) => isAlike(a.event, b.event))
      .map((b) => ({ a, b, distanceMs: Math.abs(a.event.at - b.event.at) })),
  );
  const groups = new Map(reports.map((report) => [report, [report]]));
  for (const pair of pairs.sort((a, b) => a.distanceMs - b.distanceMs)) {
    const [one = [], other = []] = [groups.get(pair.a), groups.get(pair.b)];
    if (one === other || one.some((a) => other.some((b) => conflicts(a, b)))) continue;
    one.push(...other);
    for (const report of other) groups.set(report, one);
  }
  return [...new Set(groups.values())];
}
