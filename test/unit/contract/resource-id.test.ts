import { describe, expect, test } from "vitest";
import { lockParamsSchema, nodeParamsSchema, resourceSchema } from "@/lib/api/actions/input";
import { resourceIdOf, resourceOfId } from "@/lib/contract";
import { keyFromBytes } from "@/lib/engine/core";

const NAMES = ["orders:42", "a/b", "100%", "a%2Fb", "~tilde", ".", "..", "ü", "🔒", "x y", "?#&", "\u0000", "{tag}"];

describe("a resource's id", () => {
  test.each(NAMES)("of %j leads back to it and fits into one path segment", (name) => {
    const id = resourceIdOf(name);
    expect(id).toMatch(/^[^/?#]+$/);
    expect(new URL(`http://x/locks/${id}`).pathname).toBe(`/locks/${id}`);
    expect(resourceOfId(id)).toBe(name);
  });

  test.each(["bulk", "a.rsc", ".rsc"])("of %s is not the name itself, which is another path", (name) => {
    expect(resourceIdOf(name)).toMatch(/^~[\w-]+$/);
    expect(resourceOfId(resourceIdOf(name))).toBe(name);
    expect(resourceOfId(name)).toBe(name);
  });

  test("is never much longer than the name", () => {
    for (const name of ["é".repeat(5000), "x".repeat(15_000)]) {
      expect(resourceIdOf(name).length).toBeLessThan(1.4 * new TextEncoder().encode(name).length);
      expect(resourceOfId(resourceIdOf(name))).toBe(name);
    }
  });

  test("of bytes that are no text is base64url behind a tilde", () => {
    const key = keyFromBytes(Uint8Array.from([0xff, 0x00, 0x61]));
    expect(resourceIdOf(key)).toBe("~_wBh");
    expect(resourceOfId("~_wBh")).toBe(key);
  });

  test("names a text as text, also where it is written as bytes", () => {
    const disguised = "\u0000bytes:orders:42";
    expect(resourceOfId(encodeURIComponent(disguised))).toBe("orders:42");
    expect(resourceSchema.parse(disguised)).toBe("orders:42");
    const bytes = keyFromBytes(Uint8Array.from([0xff]));
    expect(resourceSchema.parse(bytes)).toBe(bytes);
  });

  test("that is malformed names nothing", () => {
    expect(["", "%", "~", "~a", "~%%", "%00bytes:"].map(resourceOfId)).toEqual(Array(6).fill(null));
    expect(resourceSchema.safeParse("\u0000bytes:").success).toBe(false);
    expect(lockParamsSchema.safeParse({ id: "%" }).success).toBe(false);
    expect(nodeParamsSchema.safeParse({ node: "%" }).success).toBe(false);
  });
});

test("a node's name may contain what addresses contain", () => {
  expect(nodeParamsSchema.parse({ node: "127.0.0.1%3A7001" })).toEqual({ node: "127.0.0.1:7001" });
});
