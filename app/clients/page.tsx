import { ClientsSection } from "@/components/clients/clients-section";
import { titled } from "@/lib/server";
import { clusterPage } from "../cluster-page";

export const generateMetadata = titled("Clients");

export default clusterPage(ClientsSection);
