import type { LockPage } from "@/lib/web";

/** Orders of the list, by their names in the address of the page. */
const ORDERS = {
  verdict: "by verdict",
  attention: "needs attention first",
  resource: "by name",
  remaining: "ends first",
  "-remaining": "ends last",
  since: "seen longest first",
  client: "by library",
} as const;

type Props = {
  readonly page: LockPage;
  readonly sort: string;
  readonly onSort: (sort: string) => void;
};

/** Number of locks and their order, where there is no table with a head. */
export function SortMenu({ page: { total }, sort, onSort }: Props) {
  return (
    <div className="flex items-center justify-between gap-3 py-2 text-[13px]">
      <span className="text-mute">
        {total.toLocaleString("en-US")} {total === 1 ? "lock" : "locks"}
      </span>
      <select
        aria-label="Order of the list"
        value={sort}
        onChange={(event) => onSort(event.target.value)}
        className="min-h-8 rounded-lg border border-edge bg-panel px-2"
      >
        {!(sort in ORDERS) && <option value={sort}>as in the table</option>}
        {Object.entries(ORDERS).map(([value, label]) => (
          <option key={value} value={value}>
            {label}
          </option>
        ))}
      </select>
    </div>
  );
}
