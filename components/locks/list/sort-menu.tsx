import { Options } from "../../ui/field";

/** Labels by the value of the `sort` query parameter. */
const ORDERS = {
  attention: "Issues, then oldest",
  verdict: "Status",
  resource: "Name",
  remaining: "Least validity left",
  "-remaining": "Most validity left",
  since: "Oldest first",
  "-waiting": "Most waiting",
  votes: "Fewest nodes",
  holder: "Holder",
  client: "Library",
} as const;

type Props = {
  readonly sort: string;
  readonly onSort: (sort: string) => void;
};

export function SortMenu({ sort, onSort }: Props) {
  return (
    <label className="ml-auto flex shrink-0 items-center gap-2 text-[13px] text-mute md:hidden">
      Sort
      <select value={sort} onChange={(event) => onSort(event.target.value)} className="min-h-7">
        {!(sort in ORDERS) && <option value={sort}>Other order</option>}
        <Options of={Object.entries(ORDERS)} />
      </select>
    </label>
  );
}
