// All tabs share the session cookie, but each page keeps what the user who loaded it may see.

import { useEffect, useLayoutEffect } from "react";
import { mutate } from "swr";
import type { Person } from "@/lib/contract";
import { heldLocks } from "../actions/held-locks";
import { readStored, writeStored } from "../browser/store";
import { call } from "./request";
import { isSessionOver, useIsSessionOver } from "./session-end";

const USER_KEY = "redlock-console:user";
const RECHECK_MS = 3000;

/** The last check got no answer, so the page may still show what another user must not see. */
let isUnchecked = false;

/** Reloads the page if the session now has another user or other permissions. Resumes it if they are the same. */
export async function checkSession(pageUser: Person): Promise<void> {
  const me = await call("GET /me", {}).catch(() => null);
  isUnchecked = me === null;
  if (me === null) return;
  if (encodeUser(me) !== encodeUser(pageUser)) {
    isSessionOver.set(true);
    window.location.reload();
  } else if (isSessionOver.get()) {
    isSessionOver.set(false);
    void mutate(() => true);
  }
}

/** Checks the session whenever it may have changed, and has the other tabs do the same. */
export function useSessionWatch(pageUser: Person): void {
  const isOver = useIsSessionOver();
  useLayoutEffect(() => forgetOtherUser(encodeUser(pageUser)), [pageUser]);
  useEffect(() => {
    const check = (): void => void checkSession(pageUser);
    const checkIfVisible = (): void => (document.hidden ? undefined : check());
    const tabs = new BroadcastChannel("redlock-console:session");
    const announce = (): void => tabs.postMessage(null);
    const listeners = new AbortController();
    tabs.onmessage = check;
    document.addEventListener("visibilitychange", checkIfVisible, { signal: listeners.signal });
    // A logout leaves the page, and a login loads a page or changes `isOver`.
    window.addEventListener("pagehide", announce, { signal: listeners.signal });
    announce();
    const timer = setInterval(() => (isOver || isUnchecked) && checkIfVisible(), RECHECK_MS);
    return () => {
      clearInterval(timer);
      listeners.abort();
      tabs.close();
    };
  }, [pageUser, isOver]);
}

/** A tab's storage outlasts a reload, and has the names and tokens of the locks that its user acquired. */
function forgetOtherUser(user: string): void {
  if ((readStored("sessionStorage", USER_KEY) ?? user) !== user) {
    sessionStorage.clear();
    heldLocks.set([]);
  }
  writeStored("sessionStorage", USER_KEY, user);
}

function encodeUser({ name, role, patterns, clusters }: Person): string {
  return JSON.stringify([name, role, patterns, clusters]);
}
