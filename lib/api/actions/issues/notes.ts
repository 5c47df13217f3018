import * as z from "zod";
import {
  AppError,
  endpoint,
  type LockNote,
  type NoteList,
  noteBodySchema,
  noteListSchema,
  resourceIdSchema,
} from "@/lib/contract";
import { type ActionContext, keyFilterOf } from "../context";
import { lockParamsSchema } from "../input";
import { reportUnconfirmed } from "../record";

export const listNotes = endpoint("GET /locks/{id}/notes", {
  summary: "List the notes on a lock",
  params: lockParamsSchema,
  answer: noteListSchema,
  run: async ({ params }, context: ActionContext) =>
    describeNotes(keyFilterOf(context)(params.resource) ? await context.cluster.notes.list(params.resource) : []),
});

export const addNote = endpoint("POST /locks/{id}/notes", {
  summary: "Add a note to a lock",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  params: lockParamsSchema,
  body: noteBodySchema,
  answer: noteListSchema,
  async run({ params: { resource }, body: { text } }, context: ActionContext) {
    const { newId, wallClock } = context.cluster;
    const person = context.caller.actor;
    const note = { id: newId(), at: Math.round(wallClock()), person, resource, text };
    return describeNotes(await context.cluster.notes.add(note).catch(reportUnconfirmed("note")));
  },
});

export const endNote = endpoint("DELETE /locks/{id}/notes/{note}", {
  summary: "Delete a note",
  role: "operator",
  changes: { names: ({ params }) => [params.resource] },
  errors: ["not_found"],
  params: z
    .object({ id: resourceIdSchema, note: z.string().max(64).describe("Note ID.") })
    .transform(({ id, note }) => ({ resource: id, note })),
  answer: noteListSchema,
  async run({ params: { resource, note } }, context: ActionContext) {
    const at = Math.round(context.cluster.wallClock());
    const notes = await context.cluster.notes.end(note, resource, at).catch(reportUnconfirmed("note"));
    if (notes === null) throw new AppError("not_found", "Note not found on this lock.");
    return describeNotes(notes);
  },
});

function describeNotes(notes: readonly LockNote[]): NoteList {
  return { notes: notes.map(({ id, at, person, text }) => ({ id, at, person, text })) };
}
