import type { Metadata } from "next";
import { headers } from "next/headers";
import { notFound, redirect } from "next/navigation";
import { type ClusterSummary, type LoginWays, mayUse, type Person } from "@/lib/api/contract";
import type { Runtime } from "./compose";
import { getRuntime, getRuntimes } from "./runtime";

/** Set by lib/server/http/requests.mjs. */
const PAGE_HEADER = "x-page";

/** What Next passes to a page: the query of its address. */
export interface PageProps {
  readonly searchParams: Promise<Readonly<Record<string, string | readonly string[] | undefined>>>;
}

/**
 * The runtime for a page, of the cluster in its address. Without a login it leads to the login page.
 *
 * A browser always names a cluster where there are several: see lib/server/http/cluster-pages.mjs.
 */
export async function pageRuntime({ searchParams }: PageProps): Promise<Runtime> {
  const person = await personOfPage();
  if (person === null) redirect(`/login?next=${encodeURIComponent((await headers()).get(PAGE_HEADER) ?? "/")}`);
  const { cluster } = await searchParams;
  const runtimes = await getRuntimes();
  const permitted = runtimes.filter(({ config }) => mayUse(person, config.id));
  const runtime = cluster === undefined ? permitted[0] : permitted.find(({ config }) => config.id === cluster);
  if (runtime === undefined) notFound();
  return getRuntime(runtime.config.id);
}

/** The clusters that this person can choose from; none without `REDLOCK_CLUSTERS`. */
export async function clustersOfPages(): Promise<readonly Pick<ClusterSummary, "id" | "label" | "environment">[]> {
  const person = await personOfPage();
  return (await getRuntimes()).flatMap(({ config: { clusters, id, label, environment } }) =>
    clusters === null || person === null || !mayUse(person, id) ? [] : [{ id, label, environment }],
  );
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
  const [first] = await getRuntimes();
  if (first?.access.hasLogin !== true) redirect("/");
  return first.access.ways;
}

async function personOfPage(): Promise<Person | null> {
  const [first] = await getRuntimes();
  return (await first?.access.authenticate(await headers())) ?? null;
}
