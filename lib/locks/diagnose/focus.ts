import type { HolderClient } from "@/lib/contract";
import { deriveHolderMarks } from "../holds/holders/holder-marks";
import type { ClientRegistry } from "../observe/clients/registry";
import type { KeyState, NodeKeyState } from "../observe/mirror/key-state";
import { isKeyOf } from "./rows/row";

/** Whether a command asks about the lock that has this key. */
export type KeyTest = (
  client: HolderClient | null,
  key: KeyState,
  resource: string,
  states: readonly NodeKeyState[],
) => boolean;

/** Passes every key whose lock the search `holder:TEXT` can find. */
export function createHolderTest(text: string): KeyTest {
  const marks = deriveHolderMarks(text);
  const part = text.toLowerCase();
  return (client, key, resource) => {
    // Every search word may also be a lock's name.
    if (/holder:/i.test(resource)) return true;
    const { fingerprint, holderName, recognition } = key;
    const names = [fingerprint, holderName, recognition?.unmaskedLabel, recognition?.holderLabel, client?.name];
    return isKeyOf(key, marks) || names.some((name) => name?.toLowerCase().includes(part));
  };
}

/**
 * Selects the locks that a command needs if it asks only about some holders. `LockStore.judge` *skips* the others: they
 * count toward what is usual for their family, but get no hold, assessment or row.
 */
export class Focus {
  readonly #isAsked: KeyTest;
  readonly #clients: ClientRegistry;
  /** The last reading of each skipped lock. */
  readonly skipped = new Map<string, readonly NodeKeyState[]>();
  #reported: ReadonlySet<string> = new Set();

  constructor(isAsked: KeyTest, clients: ClientRegistry) {
    this.#isAsked = isAsked;
    this.#clients = clients;
  }

  /** Also true for the locks that may form a deadlock with those asked about, or lead to their clients. */
  needs(resource: string, states: readonly NodeKeyState[]): boolean {
    const isNeeded = ({ key }: NodeKeyState): boolean => {
      if (key === null) return false;
      const client = this.#clients.findClient(key.fingerprint, states);
      const mayNameClient = client === null && Boolean(key.clientTag);
      return mayNameClient || this.#isAsked(client, key, resource, states);
    };
    return this.#reported.has(resource) || states.some(isNeeded);
  }

  /** The skipped locks that are needed after all, since more is known of the clients now. */
  listMissed(): string[] {
    this.#reported = new Set(this.#clients.listReported());
    return [...this.skipped].flatMap(([resource, states]) => (this.needs(resource, states) ? resource : []));
  }
}
