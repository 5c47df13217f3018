import { Options } from "../../ui/field";

/** Labels by the value of the `sort` query parameter. */
const ORDERS = {
  verdict: "Status",
  attention: "Issues first",
  resource: "Resource",
  remaining: "Least validity left",
  "-remaining": "Most validity left",
  since: "Oldest first",
  holder: "Holder",
  client: "Library",
} as const;

type Props = {
  readonly sort: string;
  readonly onSort: (sort: string) => void;
};

/** For cards, and for orders that have no column. */
export function SortMenu({ sort, onSort }: Props) {
  return (
    <label className="ml-auto flex shrink-0 items-center gap-2 text-[13px] text-mute">
      Sort
      <select
        value={sort}
        onChange={(event) => onSort(event.target.value)}
        className="min-h-7 text-ink rounded-lg border border-edge bg-panel px-2"
      >
        {!(sort in ORDERS) && <option value={sort}>Descending</option>}
        <Options of={Object.entries(ORDERS)} />
      </select>
    </label>
  );
}
