import type { Metadata } from "next";
import { notFound, redirect } from "next/navigation";
import { FirstValues } from "@/components/layout/first-values";
import { LockSection } from "@/components/locks/detail/lock-section";
import { getLockPath, readableKey, resourceIdOf, resourceOfId } from "@/lib/contract";
import { type PageProps, pageApi, titled } from "@/lib/server";

type Props = PageProps & { readonly params: Promise<{ readonly resource: string }> };

export async function generateMetadata({ params, searchParams }: Props): Promise<Metadata> {
  const { resource } = await params;
  return titled(readableKey(resourceOfId(resource) ?? "Lock"))({ searchParams });
}

export default async function LockPage({ params, searchParams }: Props) {
  const resource = resourceOfId((await params).resource);
  if (resource === null) notFound();
  const call = await pageApi({ searchParams });
  const lock = await call("GET /locks/{id}", { params: { id: resourceIdOf(resource) } });
  // A session's lock has a masked name for viewers and in messages, and its real one for operators.
  if (lock.resource !== resource) {
    const query = Object.entries(await searchParams).flatMap(([name, value]) =>
      [value ?? []].flat().map((each) => [name, each]),
    );
    redirect(`${getLockPath(lock.id)}?${new URLSearchParams(query)}`);
  }
  return (
    <FirstValues cluster={await call("GET /cluster", {})} lock={lock}>
      <LockSection id={resourceIdOf(resource)} resource={resource} />
    </FirstValues>
  );
}
