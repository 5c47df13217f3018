"use client";

import { CloudOff, TriangleAlert } from "lucide-react";
import { usePathname } from "next/navigation";
import type { ReactNode } from "react";
import type { Cluster } from "@/lib/contract";
import { useCluster, useConnection } from "@/lib/web";
import { unreadTitle } from "../overview/unread-notice";
import { Link } from "../ui/link";

/** Shown while the data on screen is out of date. */
export function StaleBanner() {
  const { state, staleBecause } = useConnection();
  if (staleBecause === null) return null;
  return (
    <div role="alert" className="border-bad border-b bg-bad-soft">
      <p className="mx-auto flex max-w-[1600px] items-start gap-2 px-4 py-2 md:px-6">
        <CloudOff aria-hidden className="mt-0.5 size-4 shrink-0 text-bad" />
        <span>
          <b className="text-bad">Stale data:</b> {staleBecause}. Countdowns are paused and actions are disabled.
          {state === "removed" ? " Choose another cluster." : " Reconnecting…"}
        </span>
      </p>
    </div>
  );
}

/** Says what is missing while the console's database is down. On the first page, it also reports a large audit log. */
export function DatabaseBanner(): ReactNode {
  const { databaseOutage, largeAuditLog } = useCluster().data ?? {};
  const isHome = usePathname() === "/";
  if (databaseOutage) return <OutageBanner outage={databaseOutage} className="border-b" />;
  if (!isHome || largeAuditLog === undefined) return null;
  return (
    <div role="status" className="border-line border-b bg-risk-soft">
      <p className="mx-auto max-w-[1600px] px-4 py-2 md:px-6">
        <b className="text-risk">Large audit log.</b> {largeAuditLog.message}
      </p>
    </div>
  );
}

type OutageProps = { readonly outage: NonNullable<Cluster["databaseOutage"]>; readonly className: string };

export function OutageBanner({ outage, className }: OutageProps): ReactNode {
  return (
    <div role="status" className={`border-line bg-risk-soft ${className}`}>
      <div className="mx-auto flex max-w-[1600px] items-start gap-2 px-4 py-2 md:px-6">
        <TriangleAlert aria-hidden className="mt-0.5 size-4 shrink-0 text-risk" />
        <div className="min-w-0 break-words">
          <p>
            <b className="text-risk">Database unavailable.</b> Locks and nodes are live. Actions, history and notes need
            the database.
            {!outage.rulesLoaded && " Rules are not loaded, so issues may be missing or wrong."}
          </p>
          <p className="text-[13px]">{outage.message}</p>
        </div>
      </div>
    </div>
  );
}

/** Warns that locks may be missing. The first page shows them itself. */
export function UnreadBanner() {
  const cluster = useCluster().data;
  const isHome = usePathname() === "/";
  const title = cluster === undefined ? null : unreadTitle(cluster);
  if (isHome || title === null) return null;
  return (
    <div role="status" className="border-line border-b bg-risk-soft">
      <p className="mx-auto flex max-w-[1600px] items-start gap-2 px-4 py-2 md:px-6">
        <TriangleAlert aria-hidden className="mt-0.5 size-4 shrink-0 text-risk" />
        <span>
          <b className="text-risk">{title}.</b>{" "}
          <Link href="/" className="font-semibold underline underline-offset-4">
            View details
          </Link>
        </span>
      </p>
    </div>
  );
}
