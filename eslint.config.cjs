const globals = require("globals");

module.exports = [
  require("@eslint/js").configs.recommended,
  { languageOptions: { globals: globals.node } },
  { files: ["**/page.js"], languageOptions: { sourceType: "script", globals: globals.browser } },
];
