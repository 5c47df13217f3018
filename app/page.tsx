import { DeskSection } from "@/components/desk/desk-section";
import { FirstValues } from "@/components/layout/first-values";
import { resourceOfId } from "@/lib/api/contract";
import { firstList, incidentList, type PageProps, pageRuntime, titled } from "@/lib/server";

export const generateMetadata = titled("Desk");

export default async function HomePage({ searchParams }: PageProps) {
  const { cause, lock } = await searchParams;
  const runtime = await pageRuntime({ searchParams });
  const { cluster, inventory } = runtime;
  const locks = await firstList(inventory, { sort: "attention" });
  const causes = (await inventory.causes(cluster())).list();
  // The answers about the first cause come with the page.
  const { items = [] } = causes.causes.find(({ id }) => id === cause) ?? causes.causes[0] ?? {};
  const shown = resourceOfId((items.find(({ id }) => id === lock) ?? items[0])?.id ?? "");
  return (
    <FirstValues
      cluster={cluster()}
      locks={locks}
      causes={causes}
      incidents={await incidentList(runtime)}
      {...(shown !== null && { lock: await inventory.detail(shown) })}
    >
      <DeskSection />
    </FirstValues>
  );
}
