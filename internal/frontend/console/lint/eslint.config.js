import js from "@eslint/js";
import { defineConfig } from "eslint/config";
import ts from "typescript-eslint";

const floats = { name: "parseFloat", message: "Amounts are BigInts: use parseMoney." };
const message = "Send requests through api.js, which checks them against the OpenAPI document.";
const network = ["fetch", "XMLHttpRequest", "EventSource", "WebSocket", "sendBeacon"];

/**
 * Amounts arrive as strings, so a page could compute one only with BigInts or through Number.
 * The exceptions, such as the coordinates in chart.js, fail as unused if the rule stops working.
 * @type {import("eslint").Rule.RuleModule}
 */
const noArithmetic = {
  create(context) {
    const services = context.sourceCode.parserServices;
    const checker = services.program.getTypeChecker();
    /** @param {import("eslint").Rule.Node} node */
    const report = (node) => context.report({ node, message: "The console computes no amounts: get this one from the server." });
    return {
      /** @param {import("eslint").Rule.Node} node */
      "BinaryExpression, UpdateExpression, AssignmentExpression[operator!='=']"(node) {
        if (checker.typeToString(services.getTypeAtLocation(node)) === "bigint") report(node);
      },
      "CallExpression[callee.name=/^(Number|parseInt)$/] > MemberExpression[property.name=/^(amount|available|balance|fees|held|net|paid|rest|total|volume)$/]": report,
    };
  },
};

export default defineConfig(
  js.configs.recommended,
  ts.configs.strictTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true } },
    linterOptions: { reportUnusedDisableDirectives: "error" },
    plugins: { amounts: { rules: { "no-arithmetic": noArithmetic } } },
    rules: {
      "amounts/no-arithmetic": "error",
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
