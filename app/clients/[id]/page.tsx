import { ClientSection } from "@/components/clients/client-section";
import { titled } from "@/lib/server";
import { clusterPage } from "../../cluster-page";

export const generateMetadata = titled("Client");

export default clusterPage(ClientSection);
