import { StickyNote } from "lucide-react";
import { useState } from "react";
import type { LockNote, LockState } from "@/lib/contract";
import { addNote, endNote, useNotes } from "@/lib/web";
import { Button } from "../../ui/button";
import { TimeAgo } from "../../ui/clock-time";
import { inputLook } from "../../ui/field";
import { Problem } from "../../ui/states";
import { useAct } from "../../ui/use-act";
import { useBlockedReason } from "../use-blocked-reason";

const TEXT_MAX = 1000;

/** What people wrote about a lock for the next shift. The lock itself is not touched. */
export function LockNotes({ lock: { id, resource } }: { readonly lock: Pick<LockState, "id" | "resource"> }) {
  const notes = useNotes(id);
  const [text, setText] = useState("");
  const { isBusy, problem, act } = useAct();
  const blocked = useBlockedReason(resource) ?? (isBusy ? "in progress" : null);
  const write = async () => {
    await addNote(id, text);
    setText("");
  };
  return (
    <div className="grid gap-2">
      {notes.length > 0 && (
        <ul aria-label="Notes" className="grid gap-1.5">
          {notes.map((note) => (
            <Note key={note.id} note={note} blocked={blocked} onEnd={() => act(() => endNote(id, note.id))} />
          ))}
        </ul>
      )}
      <form
        className="flex gap-2"
        onSubmit={(event) => {
          event.preventDefault();
          if (blocked === null && text.trim() !== "") act(write);
        }}
      >
        <input
          aria-label="Handover note"
          placeholder="Handover note"
          value={text}
          maxLength={TEXT_MAX}
          onChange={(event) => setText(event.target.value)}
          className={inputLook("min-w-0")}
        />
        <Button type="submit" disabledReason={blocked ?? (text.trim() === "" ? "enter a note" : null)}>
          Add note
        </Button>
      </form>
      <Problem text={problem} />
    </div>
  );
}

type NoteProps = { readonly note: LockNote; readonly blocked: string | null; readonly onEnd: () => void };

function Note({ note: { at, person, text }, blocked, onEnd }: NoteProps) {
  return (
    <li className="flex items-start gap-2 rounded-lg bg-track px-3 py-1.5">
      <StickyNote aria-hidden className="mt-0.5 size-4 shrink-0 text-mute" />
      <span className="min-w-0 grow wrap-anywhere">
        {text}{" "}
        <span className="text-[13px] text-mute">
          {person}, <TimeAgo at={at} />
        </span>
      </span>
      <Button size="small" look="quiet" disabledReason={blocked} onClick={onEnd}>
        Resolve
      </Button>
    </li>
  );
}
