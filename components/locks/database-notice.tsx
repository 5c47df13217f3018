import type { ReactNode } from "react";
import { useCluster } from "@/lib/web";

/** Announces a database outage in the dialog of an audited action. `children` names the alternative. */
export function DatabaseNotice({ children }: { readonly children?: ReactNode }): ReactNode {
  const cluster = useCluster().data;
  if (!cluster?.databaseOutage) return null;
  return (
    <p role="note" className="rounded-lg bg-risk-soft px-3.5 py-2.5">
      <b className="text-risk">Database unavailable.</b> The console refuses this action until it can be audited.{" "}
      {children}
    </p>
  );
}
