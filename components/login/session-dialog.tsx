"use client";

import { useIsSessionOver } from "@/lib/web";
import { Dialog } from "../ui/dialog";
import { LoginWays } from "./login-ways";

/** Asks for a login when the session has ended. The page below stays as it is, with all that was typed. */
export function SessionDialog() {
  if (!useIsSessionOver()) return null;
  return (
    <Dialog title="Session expired" description="Log in to continue. Your input is preserved." onClose={null}>
      <div className="pb-5">
        <LoginWays onLoggedIn={() => undefined} />
      </div>
    </Dialog>
  );
}
