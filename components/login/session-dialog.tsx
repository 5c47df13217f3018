"use client";

import { type ReactNode, useLayoutEffect, useState } from "react";
import type { Person } from "@/lib/contract";
import { checkSession, useIsSessionOver, useSessionWatch } from "@/lib/web";
import { Dialog } from "../ui/dialog";
import { LoginWays } from "./login-ways";

/** Asks for a login when the session has ended. The page below is hidden, and keeps what its user has typed. */
export function SessionDialog({ user }: { readonly user: Person }): ReactNode {
  // A refresh of the layout can bring a later user, while the page still has the data of the first.
  const [pageUser] = useState(user);
  const isOver = useIsSessionOver();
  useSessionWatch(pageUser);
  useLayoutEffect(() => void document.body.toggleAttribute("data-session-over", isOver), [isOver]);
  if (!isOver) return null;
  return (
    <Dialog title="Session expired" description="Log in as the same user to keep your input." onClose={null}>
      <div data-login className="pb-5">
        <LoginWays onLoggedIn={() => checkSession(pageUser)} />
      </div>
    </Dialog>
  );
}
