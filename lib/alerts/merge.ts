import type { AlertState, Message, StoredAlert } from "./state";

/**
 * Combines what this console did without the database with what other consoles have stored since.
 *
 * @param base the stored state from which `local` continued
 */
export function mergeStates(base: AlertState, local: AlertState, stored: AlertState): AlertState {
  const messages = mergeById(base.messages, local.messages, stored.messages, pickAdvancedMessage);
  // An alert that one side has dropped stays if the other side has sent a message about it since.
  const quietAlerts = base.alerts.filter((before) =>
    [...local.alerts, ...stored.alerts].every(
      (alert) => alert.id !== before.id || lastNotifiedAt(alert) === lastNotifiedAt(before),
    ),
  );
  return {
    ...stored,
    leader: stored.leader ?? local.leader,
    alerts: mergeById(quietAlerts, local.alerts, stored.alerts, mergeAlert),
    mutes: mergeById(base.mutes, local.mutes, stored.mutes, (silence) => silence),
    maintenance: [...new Set([...stored.maintenance, ...local.maintenance])],
    messages: dropRepeats(messages, new Set(stored.messages.map(({ id }) => id))),
  };
}

/** Keeps what either side has added, and drops what either side has removed from `base`. */
function mergeById<Item extends { readonly id: string }>(
  base: readonly Item[],
  local: readonly Item[],
  stored: readonly Item[],
  combine: (local: Item, stored: Item) => Item,
): Item[] {
  return [...new Set([...stored, ...local].map(({ id }) => id))].flatMap((id) => {
    const [before, ours, theirs] = [base, local, stored].map((items) => items.find((item) => item.id === id));
    if (ours !== undefined && theirs !== undefined) return [combine(ours, theirs)];
    const added = ours ?? theirs;
    return before === undefined && added !== undefined ? [added] : [];
  });
}

/** A receiver believes the last message that it got, from whichever console. */
function mergeAlert(local: StoredAlert, stored: StoredAlert): StoredAlert {
  const told = { ...local.told, ...stored.told };
  for (const [channel, ours] of Object.entries(local.told)) {
    if ((ours.at ?? 0) > (told[channel]?.at ?? 0)) told[channel] = ours;
  }
  const newer = lastNotifiedAt(local) > lastNotifiedAt(stored) ? local : stored;
  return { ...newer, told };
}

function lastNotifiedAt({ told }: StoredAlert): number {
  return Math.max(0, ...Object.values(told).map(({ at }) => at ?? 0));
}

function pickAdvancedMessage(local: Message, stored: Message): Message {
  return [stored, local].find(isDelivered) ?? (local.tries > stored.tries ? local : stored);
}

function isDelivered({ nextAt, failure }: Message): boolean {
  return nextAt === null && failure === null;
}

/** Drops pending messages that repeat the other side's, or that would arrive after a newer one and undo it. */
function dropRepeats(messages: readonly Message[], storedIds: ReadonlySet<string>): Message[] {
  const kept: Message[] = [];
  for (const message of [...messages].sort((a, b) => orderOf(a) - orderOf(b))) {
    const isRelated = (other: Message): boolean =>
      other.alertId !== undefined && other.alertId === message.alertId && other.webhook === message.webhook;
    const previous = kept.filter((other) => isRelated(other) && (other.nextAt !== null || isDelivered(other))).at(-1);
    const isAlike =
      previous?.event === message.event &&
      message.event !== "missed" &&
      (previous.revision ?? 0) === (message.revision ?? 0);
    const isRepeat = isAlike && storedIds.has(previous.id) !== storedIds.has(message.id);
    const isOutdated = messages.some(
      (other) => isRelated(other) && isDelivered(other) && orderOf(other) > orderOf(message),
    );
    if (message.nextAt === null || !(isRepeat || isOutdated)) kept.push(message);
  }
  return kept;
}

function orderOf({ at, order = at }: Message): number {
  return order;
}
