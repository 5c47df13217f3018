import clsx from "clsx";
import type { ReactNode } from "react";
import { Link } from "../ui/link";

const TABS = [
  { href: "/locks", label: "List" },
  { href: "/discovery", label: "Discovery" },
] as const;

type Props = { readonly current: (typeof TABS)[number]["href"]; readonly children?: ReactNode };

/** Title and tabs of Locks. @param children the buttons of the current tab */
export function LocksHeader({ current, children }: Props): ReactNode {
  return (
    <div className="flex flex-wrap items-center gap-x-3">
      <h1 className="font-semibold text-[20px]">
        Locks{current === "/discovery" && <span className="sr-only">: Discovery</span>}
      </h1>
      <nav aria-label="Lock views" className="flex max-sm:order-last max-sm:-ml-2 max-sm:basis-full">
        {TABS.map(({ href, label }) => (
          <Link
            key={href}
            href={href}
            aria-current={href === current ? "page" : undefined}
            className={clsx(
              "flex min-h-8 items-center px-2",
              href === current ? "font-semibold" : "text-mute hover:text-ink",
            )}
          >
            {label}
          </Link>
        ))}
      </nav>
      <div className="ml-auto flex gap-2">{children}</div>
    </div>
  );
}
