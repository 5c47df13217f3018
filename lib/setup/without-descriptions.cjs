// A loader for the browser's build of the schemas. It removes their descriptions, which only the API's reference uses.

const DESCRIPTION = /\.describe\((?:\s*"(?:[^"\\\n]|\\.)*"(?: \+)?)+,?\s*\)/g;

/** @type {(source: string) => string} */
module.exports = (source) => source.replaceAll(DESCRIPTION, "");
