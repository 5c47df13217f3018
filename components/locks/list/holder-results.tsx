import type { ReactNode } from "react";
import { formatLockStatus, getLockPath, type HolderSearch, readableKey } from "@/lib/contract";
import { type Loadable, useHolderSearch } from "@/lib/web";
import { Button } from "../../ui/button";
import { Dialog } from "../../ui/dialog";
import { Link } from "../../ui/link";
import { closeOverlay } from "../../ui/overlay";
import { PanelWaiting } from "../../ui/panel";
import { WrappingName } from "../../ui/resource-name";
import { ExactKeyLine } from "../exact-key";
import { RecordedHolds } from "./recorded-holds";

type Props = { readonly text: string; readonly onSearchName: () => void };

export const HOLDER_RESULTS_TITLE = "Search by token or client ID";

export function HolderDialog(props: Props): ReactNode {
  const state = useHolderSearch(props.text);
  return (
    <Dialog title={HOLDER_RESULTS_TITLE} description="The text is not stored, and is kept out of URLs.">
      <HolderResults {...props} state={state} />
    </Dialog>
  );
}

export function HolderResults({
  text,
  state,
  onSearchName,
}: Props & { readonly state: Loadable<HolderSearch> }): ReactNode {
  if (state.kind !== "ready") return <PanelWaiting state={state} what="holds" />;
  const { locks, holds, complete, exactKey } = state.data;
  return (
    <div className={`wrap-anywhere grid grid-cols-1 gap-3 ${state.staleBecause === null ? "" : "stale-look"}`}>
      {exactKey && !locks.some(({ id }) => id === exactKey.id) && <ExactKeyLine found={exactKey} />}
      <p role="status">
        {complete ? "Holds found" : "Incomplete"}: {locks.length} present, {holds.length} recorded
      </p>
      <ul className="grid gap-2 empty:hidden">
        {locks.map((lock) => (
          <Row key={lock.id} lock={lock}>
            now: {formatLockStatus(lock)}
            {lock.holder && ` · holder ${lock.holder.fingerprint}`}
          </Row>
        ))}
      </ul>
      <RecordedHolds found={state.data} />
      {locks.length + holds.length === 0 && !/(^|\s)holder:/i.test(text) && (
        <p className="flex flex-wrap items-center gap-3 text-[13px] text-mute">
          <Button onClick={onSearchName}>Search as a lock name</Button>
          For free locks and other keys. This puts the text in the page address.
        </p>
      )}
    </div>
  );
}

type RowProps = { readonly lock: { readonly id: string; readonly resource: string }; readonly children: ReactNode };

function Row({ lock, children }: RowProps): ReactNode {
  return (
    <li>
      <Link
        href={getLockPath(lock.id)}
        prefetch={false}
        onClick={closeOverlay}
        className="mr-2 font-mono underline underline-offset-4"
      >
        <WrappingName text={readableKey(lock.resource)} />
      </Link>{" "}
      <span className="text-mute">{children}</span>
    </li>
  );
}
