// Reads a key's value, and words it for `show` and `why`.

import { hasCredentials, type KeyValue, type LockDetail, listValueGaps } from "@/lib/contract";
import type { Values } from "../command";
import type { Session } from "../session";
import { SHORT_VALUE_LENGTH, showsValueByDefault } from "./value-default";

const CHANGED = "its key changed meanwhile; show --value prints the present one";

export function readValue({ id }: LockDetail, session: Session): Promise<KeyValue> {
  return session.call("POST /locks/{id}/value", { params: { id } });
}

/** The value that `why` prints: any with `--value`, and otherwise a lock's short one. */
export async function readShownValue(
  lock: LockDetail,
  values: Values,
  session: Session,
): Promise<KeyValue | undefined> {
  const isDefault = await showsValueByDefault(lock, values, session);
  if (lock.nodes.every(({ type }) => type === null)) return undefined;
  if (!isDefault) return values.value === true ? readOwnValue(lock, session) : undefined;
  // No failure may cost the diagnosis.
  const reading = await readOwnValue(lock, session).catch(() => undefined);
  const text = reading?.unread.every(({ reason }) => reason !== CHANGED) && formatShortValue(reading);
  return text && !hasCredentials(text) ? reading : undefined;
}

/** The values of the keys that the lock lists. A later reading shows which of them have changed hands meanwhile. */
async function readOwnValue(lock: LockDetail, session: Session): Promise<KeyValue> {
  const { resource } = lock;
  const reading = await readValue(lock, session);
  if (lock.looksLikeData) return reading;
  const lookup = session.direct?.cluster.inventory.lookup;
  const later = lookup ? (await lookup.readLocks([resource])).get(resource) : await session.readLock(resource);
  const changed = lock.nodes.flatMap(({ node, type, fingerprint, reading: kind }, index) => {
    const now = later?.nodes[index];
    const isSame = now?.type === type && now.fingerprint === fingerprint;
    const hasValue = reading.values.some(({ nodes }) => nodes.includes(node));
    return kind === "unknown" || (isSame && hasValue === (type !== null)) || now?.reading === "unknown" ? [] : node;
  });
  const values = reading.values
    .map((value) => ({ ...value, nodes: value.nodes.filter((node) => !changed.includes(node)) }))
    .filter(({ nodes }) => nodes.length > 0);
  return { ...reading, values, unread: [...reading.unread, ...changed.map((node) => ({ node, reason: CHANGED }))] };
}

/** The whole value on one line, with the nodes if they differ; null if it is too long for that. */
export function formatShortValue({ values }: KeyValue): string | null {
  const texts = values.map(formatContent);
  if (values.length === 0 || texts.some((text) => text === null)) return null;
  return values.length === 1
    ? texts.join()
    : values.map(({ nodes }, index) => `${texts[index]} on ${nodes.join(", ")}`).join("; ");
}

function formatContent({ type, lines, notes }: KeyValue["values"][number]): string | null {
  const parts = lines.map(({ field, text }, index) => {
    const startsElement = index > 0 && type !== "string" && (field !== null || type === "set");
    return `${startsElement ? ", " : ""}${field === null ? "" : `${field}: `}${lines.length > 1 ? text.trim() : text}`;
  });
  const text = parts.join("");
  const comments = lines.flatMap(({ comment }) => comment ?? []);
  const isWhole = lines.length > 0 && ![...comments, ...notes].some((note) => /bytes in all|^Showing /.test(note));
  if (!isWhole || text.length > SHORT_VALUE_LENGTH) return null;
  return comments.length === 0 ? text : `${text}  # ${comments.join("; ")}`;
}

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
