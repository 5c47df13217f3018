import { describe, expect, it } from "vitest";
import { openApi } from "@/lib/server";

interface Operation {
  readonly parameters: { name: string; in: string; required: boolean; description?: string }[];
  readonly requestBody?: object;
  readonly responses: Record<string, { description: string }>;
}

const document = openApi() as { paths: Record<string, Record<string, Operation>> };

describe("the OpenAPI document", () => {
  it("names the schema of a body and the parameters of a path", () => {
    const operation = document.paths["/api/v1/locks/{id}/force-expire"]?.post;
    expect(operation?.parameters).toEqual([
      expect.objectContaining({ name: "id", in: "path", required: true }),
      expect.objectContaining({ name: "cluster", in: "query", required: false }),
    ]);
    expect(JSON.stringify(operation?.requestBody)).toContain("#/components/schemas/ForceExpire");
    expect(document.paths["/api/v1/locks"]?.get?.parameters.map(({ name }) => name)).toContain("cursor");
  });

  it("describes every field and parameter", () => {
    const missing: string[] = [];
    const visit = (node: unknown, path: string): void => {
      if (typeof node !== "object" || node === null) return;
      for (const [name, child] of Object.entries(node)) {
        if (/\.(properties|parameters)$/.test(path) && !child.description)
          missing.push(`${path}.${child.name ?? name}`);
        visit(child, `${path}.${name}`);
      }
    };
    visit(document, "");
    expect(missing).toEqual([]);
  });

  it("says which query parameters are required", () => {
    const required = Object.entries(document.paths).flatMap(([path, methods]) =>
      Object.values(methods)
        .flatMap(({ parameters }) => parameters)
        .filter((parameter) => parameter.in === "query" && parameter.required)
        .map(({ name }) => `${path}?${name}`),
    );
    expect(required).toEqual(["/api/v1/keys?contains", "/api/v1/rules/preview?pattern", "/api/v1/rules/preview?kind"]);
    expect(document.paths["/api/v1/history/moment"]?.get?.parameters[0]).toMatchObject({
      name: "at",
      description: expect.stringMatching(/^Required/),
    });
  });

  it("describes each error status by its codes", () => {
    expect(document.paths["/api/v1/locks"]?.get?.responses).toMatchObject({
      404: { description: "Error: not_found" },
      500: { description: "Error: internal, not_recorded" },
    });
  });
});
