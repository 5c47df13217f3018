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
