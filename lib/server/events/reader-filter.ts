import {
  clusterFor,
  encodePermissions,
  type KeyFilter,
  type LockState,
  maySeeEveryKey,
  maySeeLock,
  type Reader,
  resourceOfId,
} from "@/lib/contract";
import { maskSessionsFor } from "@/lib/locks";
import type { StreamEvent } from "./hub";

/** The masked forms of an event's data, by the readers' permissions. Equal readers share the work and the encoded bytes. */
const maskedData = new WeakMap<object, Map<string, object>>();

/** Masks the session IDs in the data of one reader's events. */
export function createSessionMask(reader: Reader): (data: object) => object {
  if (maySeeEveryKey(reader)) return (data) => data;
  const permissions = encodePermissions(reader);
  return (data) => {
    const forms = maskedData.getOrInsertComputed(data, () => new Map());
    return forms.getOrInsertComputed(permissions, () => maskSessionsFor(reader, data));
  };
}

/**
 * Removes from the events of all locks what one reader may not see. An event that loses nothing keeps its data, whose encoded bytes all streams
 * share.
 */
export function createReaderFilter(reader: Reader, maySee: KeyFilter): (event: StreamEvent) => StreamEvent | null {
  if (maySeeEveryKey(reader)) return (event) => event;
  const needsConfirmation = (resource: string): boolean => !maySeeLock(reader, { resource, certainty: "possible" });
  /** IDs of the locks that the reader sees only because they are confirmed. A removal does not say whether its lock was. */
  const sent = new Set<string>();
  const select = (locks: readonly LockState[]): readonly LockState[] => {
    const visible = locks.filter((lock) => maySeeLock(reader, lock) && maySee(lock.resource));
    for (const { id, resource } of visible) if (needsConfirmation(resource)) sent.add(id);
    return visible.length === locks.length ? locks : visible;
  };
  return (event) => {
    if (event.name === "incident") return maySee(event.data.lock.resource) ? event : null;
    if (event.name === "cluster") return { ...event, data: clusterFor(reader, event.data) };
    if (event.name === "snapshot") {
      const { data } = event;
      const [cluster, locks] = [clusterFor(reader, data.cluster), select(data.locks)];
      if (cluster === data.cluster && locks === data.locks) return event;
      return { ...event, data: { ...data, cluster, locks, total: data.total - data.locks.length + locks.length } };
    }
    if (event.name !== "locks") return event;
    const { data } = event;
    const changed = select(data.changed);
    const gone = data.removed.filter((id) => sent.delete(id) || !needsConfirmation(resourceOfId(id) ?? ""));
    if (changed === data.changed && gone.length === data.removed.length) return event;
    const unconfirmed = data.changed.flatMap((lock) =>
      !maySeeLock(reader, lock) && sent.delete(lock.id) ? lock.id : [],
    );
    return { ...event, data: { ...data, changed, removed: [...gone, ...unconfirmed] } };
  };
}
