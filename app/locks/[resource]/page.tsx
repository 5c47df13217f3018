import type { Metadata } from "next";
import { notFound } from "next/navigation";
import { FirstValues } from "@/components/layout/first-values";
import { LockSection } from "@/components/locks/detail/lock-section";
import { readableKey, resourceIdOf, resourceOfId } from "@/lib/contract";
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
  return (
    <FirstValues
      cluster={await call("GET /cluster", {})}
      lock={await call("GET /locks/{id}", { params: { id: resourceIdOf(resource) } })}
    >
      <LockSection id={resourceIdOf(resource)} resource={resource} />
    </FirstValues>
  );
}
