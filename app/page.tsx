import { FirstValues } from "@/components/layout/first-values";
import { OverviewSection } from "@/components/overview/overview-section";
import { resourceIdOf, resourceOfId } from "@/lib/contract";
import { type PageProps, pageApi, titled } from "@/lib/server";

/** If the database takes longer, the browser requests the incidents itself. */
const INCIDENTS_WAIT_MS = 500;

export const generateMetadata = titled("Overview");

export default async function HomePage({ searchParams }: PageProps) {
  const { cause, lock } = await searchParams;
  const call = await pageApi({ searchParams });
  const [causes, families, incidents] = await Promise.all([
    call("GET /causes", {}),
    call("GET /families", {}),
    Promise.race([
      call("GET /incidents", {}),
      new Promise<null>((resolve) => setTimeout(resolve, INCIDENTS_WAIT_MS, null)),
    ]),
  ]);
  // The selected issue's lock comes with the page.
  const { items = [] } = causes.causes.find(({ id }) => id === cause) ?? causes.causes[0] ?? {};
  const shown = resourceOfId((items.find(({ id }) => id === lock) ?? items[0])?.id ?? "");
  return (
    <FirstValues
      cluster={await call("GET /cluster", {})}
      families={families}
      causes={causes}
      {...(incidents !== null && { incidents })}
      {...(shown !== null && { lock: await call("GET /locks/{id}", { params: { id: resourceIdOf(shown) } }) })}
    >
      <OverviewSection />
    </FirstValues>
  );
}
