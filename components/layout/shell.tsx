import { type ReactNode, Suspense } from "react";
import type { Person } from "@/lib/contract";
import { Notifier } from "../alerts/notifier";
import { OfCluster } from "../clusters/clusters-context";
import { HeldTray } from "../locks/acquire/held-tray";
import { ExceptLogin } from "../login/except-login";
import { SessionDialog } from "../login/session-dialog";
import { ExitPathRecorder } from "../stage/exit-path";
import { Overlay } from "../ui/overlay";
import { LoadingState } from "../ui/states";
import { Announcer } from "./announcer";
import { DatabaseBanner, StaleBanner, UnreadBanner } from "./banners";
import { HeaderFrame } from "./header-frame";
import { OverlayKeys } from "./overlay-keys";
import { SoftLinks } from "./soft-links";
import { ZoneInUrl } from "./zone-in-url";

/** Frame of every page. Next requires a `Suspense` around components that read the URL. */
export function Shell({ user, children }: { readonly user: Person | null; readonly children: ReactNode }) {
  return (
    <div className="shell flex min-h-dvh flex-col bg-bg">
      <a href="#main" className="skip-link rounded-lg bg-accent px-3 py-2 font-semibold text-accent-ink">
        Skip to content
      </a>
      <ExceptLogin>
        <HeaderFrame />
        <OfCluster>
          <StaleBanner />
          <Suspense>
            <DatabaseBanner />
            <UnreadBanner />
          </Suspense>
        </OfCluster>
      </ExceptLogin>
      <main id="main" tabIndex={-1} className="mx-auto w-full max-w-[1600px] flex-1 px-4 py-5 outline-none md:px-6">
        <Suspense fallback={<LoadingState what="page" />}>{children}</Suspense>
      </main>
      <ExceptLogin>
        {user !== null && <SessionDialog user={user} />}
        <OfCluster>
          <div className="tray contents">
            <HeldTray />
          </div>
          <Announcer />
          <Notifier />
          <SoftLinks />
        </OfCluster>
        <OverlayKeys />
        <Suspense>
          <ZoneInUrl />
          <ExitPathRecorder />
          <Overlay />
        </Suspense>
      </ExceptLogin>
    </div>
  );
}
