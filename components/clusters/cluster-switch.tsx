import { Check, ChevronsUpDown, LayoutGrid, Pencil, Plug } from "lucide-react";
import { usePathname, useSearchParams } from "next/navigation";
import { DropdownMenu } from "radix-ui";
import { belowProxy, useCluster } from "@/lib/web";
import { Badge } from "../ui/badge";
import { MENU_ITEM, MenuContent, MenuSeparator } from "../ui/menu";
import { type ClusterName, useClusters } from "./clusters-context";
import { openConnectionDialog } from "./connection-dialog";

/** Shows the same page for another cluster, and leads to the connection form. */
export function ClusterSwitch() {
  const { all, current, mayConnect } = useClusters();
  const pathFor = usePathFor();
  const isEmbedded = useCluster().data?.embedded;
  const label = current?.label ?? "Embedded";
  if (current === null && !mayConnect) return isEmbedded ? <Badge isSmall>{label}</Badge> : null;
  return (
    <DropdownMenu.Root modal={false}>
      <DropdownMenu.Trigger
        aria-label={`Cluster: ${label}`}
        className="inline-flex min-h-8 min-w-0 max-w-[min(20rem,78vw)] items-center gap-0.5 rounded-lg border border-line bg-panel px-1 sm:gap-1.5 sm:px-2.5 font-semibold hover:bg-hover"
      >
        <span title={label} className="truncate max-sm:text-[12px]">
          {label}
        </span>
        {current && <EnvironmentBadge of={current} />}
        <ChevronsUpDown aria-hidden className="size-3.5 shrink-0 text-mute max-sm:hidden" />
      </DropdownMenu.Trigger>
      <MenuContent align="start">
        {all.map((cluster) => (
          <DropdownMenu.Item key={cluster.id} asChild>
            {/* A page load, not a change of page: see `clusterOfPage`. */}
            <a href={pathFor(cluster.id)} aria-current={cluster === current ? "true" : undefined} className={MENU_ITEM}>
              <Check aria-hidden className={`size-4 shrink-0 ${cluster === current ? "" : "invisible"}`} />
              <span className="wrap-anywhere min-w-0 flex-1">{cluster.label}</span>
              <EnvironmentBadge of={cluster} />
            </a>
          </DropdownMenu.Item>
        ))}
        {all.length > 0 && (
          <>
            <MenuSeparator />
            <DropdownMenu.Item asChild>
              <a href={belowProxy("/clusters")} className={MENU_ITEM}>
                <LayoutGrid aria-hidden className="size-4 text-mute" />
                All clusters
              </a>
            </DropdownMenu.Item>
          </>
        )}
        {mayConnect && current?.isDemo === false && (
          <DropdownMenu.Item className={MENU_ITEM} onSelect={() => openConnectionDialog(current.id)}>
            <Pencil aria-hidden className="size-4 text-mute" />
            Edit connection…
          </DropdownMenu.Item>
        )}
        {mayConnect && (
          <DropdownMenu.Item className={MENU_ITEM} onSelect={() => openConnectionDialog()}>
            <Plug aria-hidden className="size-4 text-mute" />
            Connect your Redis…
          </DropdownMenu.Item>
        )}
      </MenuContent>
    </DropdownMenu.Root>
  );
}

/** Nothing where the label has the same word. */
function EnvironmentBadge({ of: { label, environment } }: { readonly of: ClusterName }) {
  if (environment === null || label.toLowerCase().includes(environment.toLowerCase())) return null;
  return (
    <Badge tone={environment === "production" ? "alarm" : "plain"} isSmall>
      {environment}
    </Badge>
  );
}

/** @returns the address of this page for another cluster, or of its Overview. What was chosen in this one is left out. */
export function usePathFor(): (cluster: string) => string {
  const page = usePathname();
  const path = page === "/clusters" ? "/" : page.replace(/^\/clients\/.+/, "/clients");
  const query = useSearchParams();
  return (cluster) => {
    const others = new URLSearchParams(query);
    for (const name of ["cause", "lock"]) others.delete(name);
    others.set("cluster", cluster);
    return belowProxy(`${path}?${others}`);
  };
}
