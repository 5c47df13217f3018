import type { Person } from "@/lib/api/contract";

/** Stands for the login of a console that has none. */
export const openAccess = {
  authenticate: async (): Promise<Person> => ({ name: null, role: "admin", patterns: null, clusters: null }),
  follow: () => () => undefined,
};
