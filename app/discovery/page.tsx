import { DiscoveryPanel } from "@/components/discovery/discovery-panel";
import { LocksHeader } from "@/components/locks/locks-header";
import { RulesPanel } from "@/components/rules/rules-panel";
import { titled } from "@/lib/server";
import { clusterPage } from "../cluster-page";

export const generateMetadata = titled("Discovery");

export default clusterPage(() => (
  <div className="grid gap-4">
    <LocksHeader current="/discovery" />
    <DiscoveryPanel />
    <RulesPanel />
  </div>
));
