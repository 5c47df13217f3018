import { readableKey } from "@/lib/contract";

/** A key name or pattern, escaped so that different names never look identical. */
export function ResourceName({ name }: { readonly name: string }) {
  return <span className="wrap-anywhere font-mono">{readableKey(name)}</span>;
}
