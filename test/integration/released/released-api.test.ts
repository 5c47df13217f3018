import { expect, test } from "vitest";
import { GET as openapi } from "@/app/api/openapi.json/route";
import { GET as metrics } from "@/app/metrics/route";
import { apiConsole } from "../../support/console/api-console";
import { LAST_RELEASE, readRecording } from "../../support/released";
import { listExpected } from "../../support/released-changes";

const api = apiConsole(3);
type Tree = { [key: string]: Tree };

/** One line per path, parameter, field, type, enum value and requirement, with references resolved. */
function listFacts(document: Tree): Set<string> {
  const facts = new Set<string>();
  function visit(node: Tree | undefined, path: string, refs: string[]): void {
    facts.add(path);
    if (!node || typeof node !== "object") return;
    for (const [key, value] of Object.entries(node)) {
      const items = [value].flat() as Tree[];
      if (path.endsWith(" properties")) visit(value, `${path} .${key}`, refs);
      else if (key === "$ref") {
        const ref = String(value);
        const target = ref
          .split("/")
          .slice(1)
          .reduce<Tree | undefined>((parent, name) => parent?.[name], document);
        if (!refs.includes(ref)) visit(target, path, [...refs, ref]);
      } else if (/^(any|one|all)Of$/.test(key)) for (const item of items) visit(item, path, refs);
      else if (key === "parameters") for (const item of items) visit(item, `${path} ${item.in}:${item.name}`, refs);
      else if (/^(enum|const|type|required)$/.test(key))
        for (const item of items) facts.add(`${path} ${key.replace("const", "enum")}=${item}`);
      else if (typeof value === "object" && !/^(examples?|tags)$/.test(key)) visit(value, `${path} ${key}`, refs);
    }
  }
  visit(document.paths, "", []);
  return facts;
}

test("the OpenAPI document loses nothing of the last release and requires no new input", async () => {
  const old = new Set(listExpected("openapi", [...listFacts(readRecording(LAST_RELEASE, "openapi"))]));
  const current = listFacts(await (await openapi(new Request("http://localhost/api/openapi.json"))).json());
  const isRequiredInput = (fact: string) => fact.includes(" required=") && !fact.includes(" responses ");
  expect(old.size).toBeGreaterThan(1000);
  expect([...old].filter((fact) => !current.has(fact) && !isRequiredInput(fact))).toEqual([]);
  const added = [...current].filter((fact) => isRequiredInput(fact) && !old.has(fact) && !fact.endsWith("=false"));
  expect(added.filter((fact) => old.has(fact.replace(/ (\S+ required=true|required=\S+)$/, "")))).toEqual([]);
});

test("the metrics of the last release keep their names and types", async () => {
  await api.list();
  const text = await (await metrics(new Request("http://localhost/metrics"))).text();
  expect(listExpected("metrics").filter((line) => !text.includes(line))).toEqual([]);
});
