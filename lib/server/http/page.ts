import type { Metadata } from "next";
import { headers } from "next/headers";
import { notFound, redirect } from "next/navigation";
import { type Call, createCaller, createLocalCall } from "@/lib/api/run-endpoint";
import { type ClusterSummary, type LoginWays, mayUse, type Person } from "@/lib/contract";
import { getConsole } from "../instance";

/** Set by lib/server/http/requests.ts. */
const PAGE_HEADER = "x-page";

/** What Next passes to a page: the query of its address. */
export interface PageProps {
  readonly searchParams: Promise<Readonly<Record<string, string | readonly string[] | undefined>>>;
}

/**
 * Lets a page call endpoints as its visitor, on the cluster in its address. Without a login it leads to the login page.
 *
 * A browser always names a cluster where there are several: see lib/server/http/cluster-pages.ts.
 */
export async function pageApi({ searchParams }: PageProps): Promise<Call> {
  const person = await personOfPage();
  if (person === null) redirect(`/login?next=${encodeURIComponent((await headers()).get(PAGE_HEADER) ?? "/")}`);
  const { cluster: id } = await searchParams;
  const console = await getConsole();
  const cluster = console.clusters.find(({ config }) => mayUse(person, config.id) && (id ?? config.id) === config.id);
  if (cluster === undefined) notFound();
  await cluster.ready;
  return createLocalCall({ console, cluster, caller: createCaller(person) }, "address");
}

type ClusterName = Pick<ClusterSummary, "id" | "label" | "environment"> & { readonly isDemo: boolean };

/** The clusters that this person can choose from; none without `REDLOCK_CLUSTERS` or a saved connection. */
export async function clustersOfPages(): Promise<readonly ClusterName[]> {
  const person = await personOfPage();
  const { clusters, config } = await getConsole();
  if (person === null || (config.clusters === null && clusters.length === 1)) return [];
  return clusters.flatMap(({ config: { id, label, environment }, embedded }) =>
    mayUse(person, id) ? { id, label: embedded ? "Embedded" : label, environment, isDemo: embedded !== null } : [],
  );
}

/** Whether this person gets the connection form. */
export async function mayConnect(): Promise<boolean> {
  const person = await personOfPage();
  return person !== null && (await getConsole()).connections.findRefusal(person) === null;
}

/** Makes `generateMetadata` of a page. Where there are several clusters, tabs with the same page have different titles. */
export function titled(title: string) {
  return async ({ searchParams }: PageProps): Promise<Metadata> => {
    const { cluster } = await searchParams;
    const label = (await clustersOfPages()).find(({ id }) => id === cluster)?.label;
    return { title: label === undefined ? title : `${title} · ${label}` };
  };
}

/** How people can log in. Leads away from the login page where that is not needed. */
export async function loginPage(): Promise<LoginWays> {
  const { access } = await getConsole();
  if (!access.hasLogin) redirect("/");
  return access.ways;
}

export async function personOfPage(): Promise<Person | null> {
  const { access } = await getConsole();
  return access.authenticate(await headers());
}
