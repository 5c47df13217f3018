import { expect, test } from "vitest";
import { diagnosePostgres } from "@/lib/database/postgres-errors";

test.each([
  ["try again later", "PgBouncer cannot connect to PostgreSQL", false],
  ["cached error: password authentication failed", "Check the user and password", true],
])("explains PgBouncer's failing server login: %s", (detail, text, isPermanent) => {
  const error = Object.assign(new Error(`server login has been failing, ${detail} (server_login_retry)`), {
    code: "08P01",
  });
  expect(diagnosePostgres(error)).toEqual({ text: expect.stringContaining(text), isPermanent });
});
