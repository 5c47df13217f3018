/** The URL at which this machine reaches the console. */
export function consoleUrl({ host, port }: { readonly host: string; readonly port: number }): string {
  const bare = host.replace(/^\[|\]$/g, "");
  if (bare === "0.0.0.0" || bare === "::") return `http://127.0.0.1:${port}`;
  return `http://${bare.includes(":") ? `[${bare}]` : bare}:${port}`;
}
