import { dirname, join } from "node:path";
import ts from "typescript";
import type { Checkout } from "./compatibility-checkout.ts";

const CONDITION = "@cluster-os/source";

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Every subpath of every workspace package, and the values and types that it exports. */
export function packageExports(checkout: Checkout): readonly string[] {
  const entries = checkout.glob("{libs/*,apps/*,tools,bench,e2e}/package.json").flatMap((file) => {
    const { name, exports = {} } = JSON.parse(checkout.read(file)) as Manifest;
    return Object.entries(exports).map(([subpath, targets]) => ({
      specifier: `${name}${subpath.slice(1)}`,
      file: join(checkout.root, dirname(file), targets[CONDITION] ?? ""),
    }));
  });
  const program = createProgram(entries.map(({ file }) => file));
  const checker = program.getTypeChecker();
  return entries.flatMap(({ specifier, file }) => {
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (!module) return [];
    const names = checker
      .getExportsOfModule(module)
      .flatMap((symbol) =>
        meaningsOf(symbol, checker).map((meaning) => `${specifier} ${meaning} ${symbol.name}`),
      );
    return [specifier, ...names];
  });
}

/** A name can be both: a class, or a schema and its type. */
function meaningsOf(symbol: ts.Symbol, checker: ts.TypeChecker): readonly string[] {
  const { flags } = symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const isTypeOnly = symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) ?? false;
  return [
    ...(flags & ts.SymbolFlags.Value && !isTypeOnly ? ["value"] : []),
    ...(flags & ts.SymbolFlags.Type ? ["type"] : []),
  ];
}

/** Only names are needed, so the program leaves out the declarations of dependencies, which take seconds to parse. */
function createProgram(files: readonly string[]): ts.Program {
  const options: ts.CompilerOptions = {
    module: ts.ModuleKind.NodeNext,
    target: ts.ScriptTarget.ESNext,
    customConditions: [CONDITION],
    noLib: true,
    types: [],
  };
  const host = ts.createCompilerHost(options);
  return ts.createProgram(files, options, {
    ...host,
    getSourceFile: (file, ...rest) =>
      file.includes("/node_modules/") ? undefined : host.getSourceFile(file, ...rest),
  });
}
