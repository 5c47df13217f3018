// Must run on every version of Node with modules: no syntax newer than 2018, and no imports.

/** The versions of Node.js that run the built package. */
export var PACKAGE_RANGE = ">=20.19";

/** The versions that build and test a checkout. The locked tools set these limits. It equals `engines` in package.json. */
export var CHECKOUT_RANGE = "^20.19 || ^22.12 || >=24.0";

/**
 * The message for a version of Node.js that is outside a range; null for a supported one.
 *
 * @param {string} version as in `process.versions.node`, for instance `18.20.4`
 * @param {string} range alternatives of the form `^MAJOR.MINOR` or `>=MAJOR.MINOR`
 * @returns {string | null}
 */
export function unsupportedNodeSentence(version, range) {
  var own = version.replace(/^v/, "").split(".").map(Number);
  var alternatives = range.split(" || ").map(function parse(text) {
    var numbers = text.replace(/^\D+/, "").split(".").map(Number);
    return { major: numbers[0], minor: numbers[1], allowsLaterMajors: text[0] === ">" };
  });
  var isSupported = alternatives.some(function allows(each) {
    return own[0] === each.major ? own[1] >= each.minor : each.allowsLaterMajors && own[0] > each.major;
  });
  if (isSupported) return null;
  var names = alternatives.map(function describe(each) {
    return `${each.major}.${each.minor} or ${each.allowsLaterMajors ? "newer" : `a later ${each.major}.x`}`;
  });
  return (
    `Redlock Console needs Node ${names.join(", or ")}; this is Node ${version}. ` +
    "Upgrade Node (https://nodejs.org, or `nvm install 24`) and retry."
  );
}
