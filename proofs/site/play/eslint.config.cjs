// `.ci/run-steps/script` runs the linter with this configuration.
const { recommended } = require("@eslint/js").configs;

module.exports = [recommended, {
  // The page joins its files into one script, so they share their top-level names.
  languageOptions: { sourceType: "script" },
  rules: {
    "no-undef": "off", // The type checker knows those names, and the browser's.
    "no-unused-vars": ["error", { vars: "local" }],
    "eqeqeq": "error",
    "prefer-const": "error",
    "max-len": ["error", 100],
    // The text of a link must stay text.
    "no-restricted-properties": ["error",
      ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map((property) => ({ property }))],
  },
}];
