import type { ReactNode } from "react";
import { countOf, type ListFilter } from "@/lib/contract";
import { useProcessSearch } from "@/lib/web";
import { Button } from "../../ui/button";

type Props = { readonly filter: ListFilter; readonly onSearch: (q: string) => void };

/** Offers a client's locks for a search that matches no lock. A plain word must not match them, since bulk actions use it too. */
export function ProcessOffer({ filter, onSearch }: Props): ReactNode {
  const found = useProcessSearch(filter);
  return (
    found && (
      <p className="p-4">
        <Button isLong look="primary" className="wrap-anywhere" onClick={() => onSearch(found.q)}>
          Show {countOf(found.total, "lock")} held by {found.name}
        </Button>
      </p>
    )
  );
}
