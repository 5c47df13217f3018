import clsx from "clsx";
import {
  Bell,
  ChartColumn,
  Cpu,
  FlaskConical,
  History,
  House,
  Lock,
  type LucideIcon,
  Presentation,
  Search,
  Server,
} from "lucide-react";
import { usePathname } from "next/navigation";
import { Link } from "../ui/link";

interface PageLink {
  readonly href: string;
  readonly label: string;
  readonly icon: LucideIcon;
  /** Another path that belongs to this entry. */
  readonly subpage?: string;
}

const ENTRIES: readonly PageLink[] = [
  { href: "/", label: "Overview", icon: House },
  { href: "/locks", label: "Locks", icon: Lock, subpage: "/discovery" },
  { href: "/clients", label: "Clients", icon: Cpu },
  { href: "/nodes", label: "Nodes", icon: Server },
  { href: "/insights", label: "Insights", icon: ChartColumn },
  { href: "/history", label: "History", icon: History },
  { href: "/lab", label: "Lab", icon: FlaskConical, subpage: "/stage" },
];

/** Every page that the command palette offers. */
export const PAGES: readonly PageLink[] = [
  ...ENTRIES,
  { href: "/alerts", label: "Alerts", icon: Bell },
  { href: "/discovery", label: "Discovery", icon: Search },
  { href: "/stage", label: "Present", icon: Presentation },
];

export function Navigation() {
  const section = `/${usePathname().split("/")[1] ?? ""}`;
  const current = ENTRIES.find(({ href, subpage }) => href === section || subpage === section)?.href;
  return (
    <nav aria-label="Pages" className="-mx-1 flex flex-wrap justify-between max-sm:-mx-3 sm:justify-start">
      {ENTRIES.map(({ href, label }) => (
        <Link
          key={href}
          href={href}
          aria-current={href === current ? "page" : undefined}
          className={clsx(
            "inline-flex min-h-8 items-center rounded-lg px-0.5 min-[380px]:px-1 min-[440px]:px-2 max-sm:text-[13px]",
            href === current ? "bg-track font-semibold text-ink" : "text-mute hover:bg-hover hover:text-ink",
          )}
        >
          {label}
        </Link>
      ))}
    </nav>
  );
}
