import { InsightsSection } from "@/components/insights/insights-section";
import { titled } from "@/lib/server";
import { clusterPage } from "../cluster-page";

export const generateMetadata = titled("Insights");

export default clusterPage(InsightsSection);
