// The view of the lock list that `ClientRegistry` needs. That *registry* matches locks with the engine's clients. In
// each poll it compares a lock's holder and waiters with what the clients now say, and has the lock assessed again if
// they differ. A client's *record* is the description of itself that it stores on the nodes.

import type { NodeKeyState } from "../mirror/key-state";
import type { ClientDirectory } from "./directory";

/** What the registry needs of a listed lock in order to compare it with the clients. */
export interface ListedLock {
  readonly resource: string;
  readonly fingerprint: string | null;
  readonly states: readonly NodeKeyState[];
  /** Whether its holder and waiters are still those that it was assessed with. */
  hasSameClients(clients: ClientDirectory): boolean;
}

/** The locks that the registry looks at. There can be a hundred thousand, so the list selects those that matter. */
export interface ListedLocks {
  readonly all: ReadonlyMap<string, ListedLock>;
  /** Also finds a free lock that is listed because of its issue. */
  find(resource: string): ListedLock | undefined;
  /**
   * Selects the locks whose clients may have changed, plus a sample of each client's locks that rotates with `turn`.
   * @param hasNewClient a client has become known since the last call
   */
  selectToCompare(clients: ClientDirectory, hasNewClient: boolean, turn: number): readonly ListedLock[];
  /** The next lock whose token may name a client that is not known. */
  takeUnidentified(now: number, matches: (lock: ListedLock) => boolean): ListedLock | undefined;
}
