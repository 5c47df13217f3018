import type { ReactNode } from "react";
import { capitalize, UNLIMITED, type ValidityNote } from "@/lib/contract";
import { TimeLeft } from "../ui/time-left";

type Props = { readonly note: ValidityNote; readonly takenAt: number | null };

/** The note as a sentence whose time counts down. */
export function ValiditySentence({ note: { before, remainingMs, after }, takenAt }: Props): ReactNode {
  return (
    <>
      {capitalize(before)}
      <TimeLeft remainingMs={remainingMs} takenAt={takenAt} never={UNLIMITED} />
      {after}.
    </>
  );
}

type CellProps = Pick<Props, "takenAt"> & { readonly remainingMs: number | null; readonly caption: string };

/** The result of `findUnconfirmedValidity`, in a row of a list. */
export function UnconfirmedValidity({ remainingMs, caption, takenAt }: CellProps): ReactNode {
  return (
    <span className="block leading-[15px]">
      <TimeLeft remainingMs={remainingMs} takenAt={takenAt} never="unlimited" over="elapsed" />{" "}
      <span className="block whitespace-normal text-[11px] text-risk leading-3 empty:hidden">{caption}</span>
    </span>
  );
}
