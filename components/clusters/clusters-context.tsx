"use client";

import { useSearchParams } from "next/navigation";
import { createContext, type ReactNode, useContext, useEffect, useMemo } from "react";
import type { ClusterSummary } from "@/lib/contract";
import { clusterOfPage } from "@/lib/web";

/** What the settings say of a cluster. */
export type ClusterName = Pick<ClusterSummary, "id" | "label" | "environment"> & { readonly isDemo?: boolean };

interface Clusters {
  /** Empty without `REDLOCK_CLUSTERS` or a saved connection. */
  readonly all: readonly ClusterName[];
  /** The one that the page shows; null for a page about all, and if `all` is empty. */
  readonly current: ClusterName | null;
  /** Whether the user may add, edit and remove connections. */
  readonly mayConnect: boolean;
}

const Context = createContext<Clusters>({ all: [], current: null, mayConnect: false });

export function useClusters(): Clusters {
  return useContext(Context);
}

/** False on a page about all clusters. */
export function useIsOfCluster(): boolean {
  const { all, current } = useClusters();
  return all.length === 0 || current !== null;
}

/** Shows its children only on pages about one cluster. */
export function OfCluster({ children }: { readonly children: ReactNode }) {
  return useIsOfCluster() ? children : null;
}

type Props = { readonly all: readonly ClusterName[]; readonly mayConnect?: boolean; readonly children: ReactNode };

/** Tells all components below which cluster the page shows. */
export function ClustersProvider({ all, mayConnect = false, children }: Props) {
  const id = useSearchParams().get("cluster");
  const value = useMemo(
    () => ({ all, current: all.find((cluster) => cluster.id === id) ?? null, mayConnect }),
    [all, id, mayConnect],
  );
  useEffect(() => {
    const loaded = clusterOfPage();
    if (all.length === 0 || id === loaded) return;
    // Caches and streams belong to the cluster with which the page was loaded. An address without any means the same one.
    const address = new URL(window.location.href);
    if (id === null && loaded !== null) address.searchParams.set("cluster", loaded);
    window.location.replace(address);
  }, [all, id]);
  return <Context value={value}>{children}</Context>;
}
