import { redirect } from "next/navigation";
import { LabSection } from "@/components/lab/lab-section";
import { type PageProps, titled } from "@/lib/server";

export const generateMetadata = titled("Quorum Lab");

export default async function LabPage({ searchParams }: PageProps) {
  const { present, ...choice } = await searchParams;
  if (present === "1") {
    const values = Object.entries(choice).filter(([, value]) => typeof value === "string");
    redirect(`/stage?${new URLSearchParams({ scenario: "single-instance", ...Object.fromEntries(values) })}`);
  }
  return <LabSection />;
}
