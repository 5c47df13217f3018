import * as z from "zod";

const TEXT_MAX = 1000;

export const noteBodySchema = z.strictObject({
  text: z.string().trim().min(1, "must not be empty").max(TEXT_MAX).describe("Text of the note."),
});

const noteSchema = z
  .strictObject({
    id: z.string().describe("Note ID."),
    at: z.number().int().nonnegative().describe("When the note was written (Unix time in ms)."),
    person: z.string().describe("Who wrote the note."),
    text: z.string().describe("Text of the note."),
  })
  .meta({ title: "Note" });

export const noteListSchema = z
  .strictObject({ notes: z.array(noteSchema).describe("Notes on the lock, newest first.") })
  .meta({ title: "NoteList" });

export type LockNote = z.infer<typeof noteSchema>;
export type NoteList = z.infer<typeof noteListSchema>;
