import * as z from "zod";

const TEXT_MAX = 1000;

export const noteBodySchema = z.strictObject({ text: z.string().trim().min(1, "must not be empty").max(TEXT_MAX) });

const noteSchema = z.strictObject({
  id: z.string(),
  at: z.number().int().nonnegative(),
  person: z.string(),
  text: z.string(),
});

/** Newest first. */
export const noteListSchema = z.strictObject({ notes: z.array(noteSchema) });

export type LockNote = z.infer<typeof noteSchema>;
export type NoteList = z.infer<typeof noteListSchema>;
