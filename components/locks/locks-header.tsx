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
    <div className="flex flex-wrap items-center gap-x-6 border-line border-b">
      <h1 className="pb-2 font-semibold text-[20px]">
        Locks{current === "/discovery" && <span className="sr-only">: Discovery</span>}
      </h1>
      <nav aria-label="Lock views" className="-mb-px flex self-stretch max-sm:order-last max-sm:basis-full">
        {TABS.map(({ href, label }) => (
          <Link
            key={href}
            href={href}
            aria-current={href === current ? "page" : undefined}
            className={clsx(
              "flex min-h-8 items-center border-b-2 px-3 pb-1",
              href === current ? "border-ink font-semibold" : "border-transparent text-mute hover:text-ink",
            )}
          >
            {label}
          </Link>
        ))}
      </nav>
      <div className="ml-auto flex gap-2.5 pb-2">{children}</div>
    </div>
  );
}
