import type { ReactNode } from "react";
import { ClientsSection } from "@/components/clients/clients-section";
import { FirstValues } from "@/components/layout/first-values";
import { type PageProps, pageApi, titled } from "@/lib/server";

export const generateMetadata = titled("Clients");

export default async function ClientsPage(props: PageProps): Promise<ReactNode> {
  const call = await pageApi(props);
  return (
    <FirstValues cluster={await call("GET /cluster", {})} clients={await call("GET /clients", {})}>
      <ClientsSection />
    </FirstValues>
  );
}
