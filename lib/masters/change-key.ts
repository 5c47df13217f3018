// Decides on which connection a change of a key is sent. It does no I/O itself, so the checker of removals runs it too.

import { isSameServer, type Route, type ServerId } from "./read-server";

/** `touched`: the key was written, so the change did not run. `no_route`: no open connection reaches the server. */
export type Unsent = { readonly kind: "touched" } | { readonly kind: "no_route" };

export interface KeyChange<Sender, Reply> {
  /** The server whose key was read; null if nothing has been read. */
  readonly server: ServerId | null;
  /** For a change under `WATCH`: whether it may go on. `isGuarded` is false where the server allows no `WATCH`. */
  readonly isUntouched: ((isGuarded: boolean) => Promise<boolean>) | undefined;
  listRoutes(): readonly Route<Sender>[];
  /** @returns null if the change was not sent, because the guard is refused or cannot connect to an accepted server */
  sendGuarded(
    isAccepted: (runId: string | null) => boolean,
    isUntouched: () => Promise<boolean>,
  ): Promise<Reply | null>;
  send(sender: Sender): Promise<Reply>;
}

/** Sends a change at most once, and only to the server whose key was read. */
export async function changeKey<Sender, Reply>(change: KeyChange<Sender, Reply>): Promise<Reply | Unsent> {
  const { server, isUntouched } = change;
  if (isUntouched !== undefined) {
    // The guard's connection is new, so only a run ID can show where it leads.
    const guarded = server?.runId
      ? await change.sendGuarded(
          (runId) => runId === server.runId,
          () => isUntouched(true),
        )
      : null;
    if (guarded !== null) return guarded;
    if (!(await isUntouched(false))) return { kind: "touched" };
  }
  const sender = findSender(change.listRoutes(), server);
  return sender === undefined ? { kind: "no_route" } : change.send(sender);
}

export function findSender<Sender>(routes: readonly Route<Sender>[], server: ServerId | null): Sender | undefined {
  return routes.find(({ serverId }) => server === null || isSameServer(serverId, server))?.sender;
}
