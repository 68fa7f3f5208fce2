import { globSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";

const SOURCE = join(import.meta.dirname, "../src");

/** From the lowest to the highest. README.md describes them. */
const LAYERS = ["output", "cluster", "drivers", "command-line", "doctor", "commands", "main.ts", "lab"];

describe("the layers of the command line", () => {
  it("contain every source file", () => expect(readdirSync(SOURCE)).to.have.members(LAYERS));

  it("import nothing from a higher layer, not even types", () => {
    const imports = globSync("**/*.ts", { cwd: SOURCE }).flatMap((file) =>
      [...readFileSync(join(SOURCE, file), "utf8").matchAll(/"(\.[^"]*\.ts)"/g)].map(([, path = ""]) => ({
        file,
        target: join(dirname(file), path),
      })),
    );
    const level = (path: string): number => LAYERS.indexOf(path.split("/")[0] ?? "");
    expect(imports).to.deep.include({ file: "commands/table.ts", target: "commands/status.ts" });
    expect(imports.filter(({ file, target }) => level(target) > level(file))).to.deep.equal([]);
  });
});
