import js from "@eslint/js";
import globals from "globals";

export default [
  { ignores: ["templates/vendor"] },
  js.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, uPlot: "readonly" } } },
  { files: ["tests/*.js"], languageOptions: { globals: globals.node } },
];
