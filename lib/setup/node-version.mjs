// Must run on every version of Node with modules: no syntax newer than 2018, and no imports.

/** The oldest supported release of Node.js. It equals `engines` in package.json. */
export var NODE_MAJOR_MIN = 26;

/**
 * The message for a version of Node.js that is too old; null for a supported one.
 *
 * @param {string} version as in `process.versions.node`, for instance `18.20.4`
 * @returns {string | null}
 */
export function unsupportedNodeSentence(version) {
  if (Number.parseInt(version, 10) >= NODE_MAJOR_MIN) return null;
  return (
    `Redlock Console needs Node ${NODE_MAJOR_MIN} or newer; this is Node ${version}. ` +
    `Upgrade Node (https://nodejs.org, or \`nvm install ${NODE_MAJOR_MIN}\`) and retry.`
  );
}
