import { notFound, redirect } from "next/navigation";
import { LAB_SCENARIOS } from "@/lib/contract";
import type { PageProps } from "@/lib/server";

type Props = PageProps & { readonly params: Promise<{ readonly scenario: string }> };

/** Short URL of a scenario. Redirects to the lab, which has its state in the query. */
export default async function ScenarioPage({ params, searchParams }: Props) {
  const { scenario } = await params;
  if (!LAB_SCENARIOS.some((each) => each === scenario)) notFound();
  const wishes = Object.entries(await searchParams).filter(([, value]) => typeof value === "string");
  redirect(`/lab?${new URLSearchParams({ ...Object.fromEntries(wishes), scenario })}`);
}
