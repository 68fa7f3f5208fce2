import { glob, readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { mergeHandlers } from "../src/module.ts";

const SOURCE = join(import.meta.dirname, "../src");

/** The local files that each source file imports. Paths are relative to `src`. */
async function readImports(): Promise<ReadonlyMap<string, readonly string[]>> {
  const imports = new Map<string, readonly string[]>();
  for await (const file of glob("**/*.ts", { cwd: SOURCE })) {
    const found = (await readFile(join(SOURCE, file), "utf8")).matchAll(
      /(?:from |import\(?\s*)"(\.[^"]*\.ts)"/g,
    );
    imports.set(
      file,
      [...found].map(([, path = ""]) => join(dirname(file), path)),
    );
  }
  return imports;
}

describe("bootstrap's modules", () => {
  it("do not import the composition root", async () => {
    const imports = [...(await readImports())];
    const importersOf = (target: string) =>
      imports.flatMap(([file, paths]) => (paths.includes(target) ? file : []));
    expect(importersOf("main.ts")).to.deep.equal([]);
    expect(importersOf("daemon.ts")).to.deep.equal(["main.ts"]);
    expect(importersOf("modules.ts")).to.deep.equal(["daemon.ts"]);
  });

  it("are all in the list, and do not depend on each other in a cycle", async () => {
    const imports = await readImports();
    const modules = [...imports.keys()].filter((file) => file.endsWith("/module.ts"));
    expect(imports.get("modules.ts")).to.include.members(modules);
    for (const module of modules) {
      const reachable = new Set(imports.get(module));
      for (const file of reachable) for (const next of imports.get(file) ?? []) reachable.add(next);
      expect(reachable.has(module), `${module} depends on itself`).to.equal(false);
    }
  });

  it("cannot handle the same request twice", () => {
    expect(mergeHandlers<object>([{ a: 1 }, undefined, { b: 2 }])).to.deep.equal({ a: 1, b: 2 });
    expect(() => mergeHandlers([{ a: 1 }, { a: 2 }])).to.throw("two modules handle a");
  });
});
