import type { ComponentType } from "react";
import { FirstValues } from "@/components/layout/first-values";
import { type PageProps, pageApi } from "@/lib/server";

/** A page that comes with the state of the nodes, and reads the rest in the browser. */
export function clusterPage(Section: ComponentType) {
  return async function ClusterPage({ searchParams }: PageProps) {
    const call = await pageApi({ searchParams });
    return (
      <FirstValues cluster={await call("GET /cluster", {})}>
        <Section />
      </FirstValues>
    );
  };
}
