import { homedir } from "node:os";
import { join, resolve } from "node:path";
import { expect, test } from "vitest";
import { listCliArguments } from "@/lib/masters/cli-arguments";

test("redis-cli gets the files that the console reads, also from the home folder", () => {
  expect(listCliArguments("rediss://10.0.0.1?cacert=~/ca.pem&cert=tls/a.pem&key=/etc/a.key")).toEqual([
    "--tls",
    ...["--cacert", join(homedir(), "ca.pem")],
    ...["--cert", resolve("tls/a.pem")],
    ...["--key", resolve("/etc/a.key")],
  ]);
});
