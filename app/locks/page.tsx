import { FirstValues } from "@/components/layout/first-values";
import { LocksSection } from "@/components/locks/list/locks-section";
import { firstList, type PageProps, pageApi, titled } from "@/lib/server";

export const generateMetadata = titled("Locks");

export default async function LocksPage({ searchParams }: PageProps) {
  const call = await pageApi({ searchParams });
  const asked = await searchParams;
  const locks = await firstList(call, { ...asked, include: "free", mayFoldData: asked.data !== "show" });
  return (
    <FirstValues cluster={await call("GET /cluster", {})} locks={locks}>
      <LocksSection />
    </FirstValues>
  );
}
