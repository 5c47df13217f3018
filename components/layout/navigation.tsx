import clsx from "clsx";
import {
  Bell,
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
}

export const PAGES: readonly PageLink[] = [
  { href: "/", label: "Desk", icon: House },
  { href: "/locks", label: "Locks", icon: Lock },
  { href: "/clients", label: "Clients", icon: Cpu },
  { href: "/nodes", label: "Nodes", icon: Server },
  { href: "/history", label: "History", icon: History },
  { href: "/alerts", label: "Alerts", icon: Bell },
  { href: "/discovery", label: "Discovery", icon: Search },
  { href: "/lab", label: "Lab", icon: FlaskConical },
  { href: "/stage", label: "Stage", icon: Presentation },
];

export function Navigation() {
  const path = usePathname();
  const isHere = (href: string) => (href === "/" ? path === "/" : path.startsWith(href));
  return (
    <nav aria-label="Pages" className="-mx-1 flex flex-wrap justify-between max-sm:-mx-3 sm:justify-start">
      {PAGES.map(({ href, label }) => (
        <Link
          key={href}
          href={href}
          aria-current={isHere(href) ? "page" : undefined}
          className={clsx(
            "inline-flex min-h-8 items-center rounded-lg px-0.5 max-sm:text-[12px] sm:px-2",
            isHere(href) ? "bg-track font-semibold text-ink" : "text-mute hover:bg-hover hover:text-ink",
          )}
        >
          {label}
        </Link>
      ))}
    </nav>
  );
}
