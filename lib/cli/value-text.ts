import { type KeyValue, listValueGaps } from "@/lib/contract";

/** The lines of `show --value`. */
export function describeValue(reading: KeyValue): string[] {
  const values = reading.values.flatMap(({ nodes, type, lines, notes }) => [
    `Value on ${nodes.join(", ")} (${type}):`,
    ...lines.map(
      ({ field, text, comment }) => `  ${field === null ? "" : `${field}: `}${text}${comment ? `  # ${comment}` : ""}`,
    ),
    ...notes,
  ]);
  return [...values, ...listValueGaps(reading)];
}
