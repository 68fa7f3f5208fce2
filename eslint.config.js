import nx from "@nx/eslint-plugin";
import tseslint from "typescript-eslint";

/** The layers that each layer may import. tools/repository/layering.test.ts gives the reasons. */
const layers = {
  base: ["base"],
  core: ["base", "core"],
  edge: ["base", "core", "edge"],
  test: ["base", "core", "test"],
  app: ["base", "core", "edge", "test"],
};

/** Builds the rule for dependencies between projects. `more` allows additional ones for some files. */
const boundaries = (more = {}) => [
  "error",
  {
    allow: [],
    depConstraints: Object.entries({ ...layers, ...more }).map(([layer, allowed]) => ({
      sourceTag: `layer:${layer}`,
      onlyDependOnLibsWithTags: allowed.map((name) => `layer:${name}`),
    })),
  },
];

const defaultExport = {
  selector: "ExportDefaultDeclaration",
  message: "Use a named export, so that every importer uses the same name.",
};
const recursiveReaddir = {
  selector: "CallExpression[callee.name=/^readdir(Sync)?$/] > ObjectExpression > [key.name='recursive']",
  message:
    "A recursive readdir follows links to directories. Walk the tree as tools/deb/files-below.ts does.",
};

export default tseslint.config(
  { ignores: ["**/dist/", "**/node_modules/", "**/.nx/", "**/golden/"] },
  {
    files: ["**/*.ts"],
    extends: [tseslint.configs.recommendedTypeChecked],
    languageOptions: {
      parserOptions: { project: "./tsconfig.lint.json", tsconfigRootDir: import.meta.dirname },
    },
    plugins: { "@nx": nx },
    rules: {
      "@nx/enforce-module-boundaries": boundaries(),
      eqeqeq: "error",
      "no-var": "error",
      "prefer-const": "error",
      "no-restricted-syntax": ["error", defaultExport, recursiveReaddir],
      "@typescript-eslint/consistent-type-imports": ["error", { fixStyle: "separate-type-imports" }],
      "@typescript-eslint/switch-exhaustiveness-check": [
        "error",
        { considerDefaultExhaustiveForUnions: true },
      ],
      // Variables such as "_lock" only hold a resource and are never read.
      "@typescript-eslint/no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_" }],
      // A function may be async only to implement an interface that returns a promise.
      "@typescript-eslint/require-await": "off",
      // Messages may interpolate numbers and booleans without a conversion.
      "@typescript-eslint/restrict-template-expressions": [
        "error",
        { allowNumber: true, allowBoolean: true },
      ],
    },
  },
  {
    // These read only directories that they or the build have written, and that have no links.
    files: [
      "**/*.test.ts",
      "apps/jupyterhub-operator/src/release/installation.ts",
      "libs/replication/src/drivers/directory-store.ts",
    ],
    rules: { "no-restricted-syntax": ["error", defaultExport] },
  },
  {
    files: ["**/*.test.ts", "**/*.contract.ts", "**/test/**/*.ts"],
    rules: {
      // Chai's assertions are properties.
      "@typescript-eslint/no-unused-expressions": "off",
      // Production code must not import the test layer. Its tests may, for example to run a real API server.
      "@nx/enforce-module-boundaries": boundaries({ edge: [...layers.edge, "test"] }),
    },
  },
);
