/** Vite, which bundles the CLI, imports the text of a file with this suffix. */
declare module "*.mjs?raw" {
  const text: string;
  // biome-ignore lint/style/noDefaultExport: Vite defines this form.
  export default text;
}
