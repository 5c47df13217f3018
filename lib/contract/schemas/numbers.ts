import * as z from "zod";

export const count = z.number().int().nonnegative();
export const epochMs = z.number().int().nonnegative();
export const remainingMs = z.number().nonnegative();
