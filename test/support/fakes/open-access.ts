import type { Person } from "@/lib/contract";

/** Stands for the login of a console that has none. */
export const openAccess = {
  authenticate: async (): Promise<Person> => ({ name: null, role: "admin", patterns: null, clusters: null }),
  follow: () => () => undefined,
};
