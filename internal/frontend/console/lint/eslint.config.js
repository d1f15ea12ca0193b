import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import ts from "typescript-eslint";

export default defineConfig(
  js.configs.recommended,
  ts.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      "no-undef": "off", // the type check knows the browser's globals
      eqeqeq: "error",
      "no-restricted-globals": ["error", { name: "parseFloat", message: "Amounts are BigInts: use parseMoney." }],
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true, allowNullish: false }],
    },
  },
);
