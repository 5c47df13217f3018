import { ArrowLeft } from "lucide-react";
import type { ReactNode } from "react";
import { Link } from "./link";

/** Leads from a detail page to its list. */
export function BackLink({ href, children }: { readonly href: string; readonly children: ReactNode }): ReactNode {
  return (
    <Link
      href={href}
      className="inline-flex min-h-6 items-center gap-1 justify-self-start text-[13px] text-mute underline-offset-4 hover:text-ink hover:underline"
    >
      <ArrowLeft aria-hidden className="size-3.5" />
      {children}
    </Link>
  );
}
