import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import ts from "typescript-eslint";

const floats = { name: "parseFloat", message: "Amounts are BigInts: use parseMoney." };
const message = "Send requests through api.js, which checks them against the OpenAPI document.";
const network = ["fetch", "XMLHttpRequest", "EventSource", "WebSocket", "sendBeacon"];

export default defineConfig(
  js.configs.recommended,
  ts.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    rules: {
      "no-undef": "off", // the type check knows the browser's globals
      eqeqeq: "error",
      "no-restricted-globals": ["error", floats],
      "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true, allowNullish: false }],
    },
  },
  {
    ignores: ["files/api.js"],
    rules: {
      "no-restricted-globals": ["error", floats, ...network.map((name) => ({ name, message }))],
      "no-restricted-properties": ["error", ...network.map((property) => ({ property, message }))],
    },
  },
);
