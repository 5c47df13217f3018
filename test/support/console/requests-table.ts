interface Schema {
  readonly properties?: Readonly<Record<string, unknown>>;
  readonly required?: readonly string[];
  /** Of a body that has several forms with common fields. */
  readonly oneOf?: readonly Schema[];
  /** Of a body that has several forms with different fields. */
  readonly anyOf?: readonly Schema[];
}

interface Operation {
  readonly summary: string;
  readonly parameters: readonly { readonly name: string; readonly in: string }[];
  readonly requestBody?: { readonly content: { readonly "application/json": { readonly schema: Schema } } };
}

/** The requests of an OpenAPI document as a table in Markdown. */
export function requestsTable(document: object): string {
  const { paths } = document as { readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>> };
  const rows = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => {
      const request = `\`${method.toUpperCase()} ${path.replace("/api/v1", "")}\``;
      return `| ${request} | ${operation.summary} | ${inputOf(operation)} |`;
    }),
  );
  return ["| Request | Does | Input |", "|---|---|---|", ...rows].join("\n");
}

/** Names in the query and fields of the body, without the `cluster` of nearly every request. */
function inputOf({ parameters, requestBody }: Operation): string {
  const inQuery = parameters.filter((each) => each.in === "query" && each.name !== "cluster").map(({ name }) => name);
  const schema = requestBody?.content["application/json"].schema ?? {};
  return [
    ...(inQuery.length === 0 ? [] : [`\`?${inQuery.join("&")}\``]),
    ...(schema.anyOf ?? [schema]).flatMap(fieldsOf),
  ].join(" ");
}

function fieldsOf(schema: Schema): string[] {
  const forms = schema.oneOf ?? [schema];
  const inAll = (name: string) => forms.every(({ properties = {} }) => name in properties);
  const { properties = {}, required = [] } = forms[0] ?? {};
  const fields = Object.keys(properties)
    .filter(inAll)
    .map((name) => (required.includes(name) ? name : `${name}?`));
  if (forms.length > 1) fields.push("…");
  return fields.length === 0 ? [] : [`\`{ ${fields.join(", ")} }\``];
}
