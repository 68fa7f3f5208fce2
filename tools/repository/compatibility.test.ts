import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { fieldsOf } from "./compatibility-schemas.ts";
import { KINDS, surfaceOf } from "./compatibility-surface.ts";
import { read, root } from "./workspace.ts";

/** The surface of commits 2597a4c, 2c63ed8 and f5527f7. Never remove a line to make this test pass: keep the old name as an alias. */
const RELEASED = read("tools/repository/compatibility-released.txt").trimEnd().split("\n");

describe("the released surface", () => {
  for (const kind of KINDS) {
    it(`still has every released ${kind} item`, async () => {
      const released = RELEASED.filter((line) => line.startsWith(`${kind} `));
      expect(released).to.have.length.greaterThan(0);
      const current = new Set(await surfaceOf(root, kind));
      const missing = released.filter((line) => !current.has(line));
      expect(missing, "released, and now missing; restore each or add an alias").to.deep.equal([]);
    });
  }

  it("has no line that goes unchecked", () => {
    expect([...new Set(RELEASED.map((line) => line.split(" ")[0]))]).to.have.members([...KINDS]);
  });
});

describe("surface extraction", () => {
  let directory = "";

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), "surface-"));
  });

  afterEach(() => rm(directory, { recursive: true }));

  async function write(files: Readonly<Record<string, string>>): Promise<void> {
    for (const [file, text] of Object.entries(files)) {
      await mkdir(dirname(join(directory, file)), { recursive: true });
      await writeFile(join(directory, file), text);
    }
  }

  it("follows re-exports, and distinguishes values from types", async () => {
    const exports = { "./extra": { "@cluster-os/source": "./index.ts" } };
    await write({
      "libs/a/package.json": JSON.stringify({ name: "a", type: "module", exports }),
      "libs/a/index.ts": 'export * from "./all.ts"; export { type Shown, one as two } from "./some.ts";',
      "libs/a/all.ts": "export const Both = 1; export type Both = number;",
      "libs/a/some.ts": "export class Shown {} export const one = 1; export const hidden = 2;",
    });
    expect(await surfaceOf(directory, "export")).to.deep.equal([
      "export a/extra",
      "export a/extra type Both",
      "export a/extra type Shown",
      "export a/extra value Both",
      "export a/extra value two",
    ]);
  });

  it("counts only make targets that have a rule", async () => {
    await write({ Makefile: ".PHONY: gone a\ngone: NODES = 5\nx:=1\na b: c ## Help\n\techo d: e\n" });
    expect(await surfaceOf(directory, "make")).to.deep.equal(["make a", "make b"]);
  });

  it("finds fields in lists, maps and unions, and the values of enumerations", () => {
    const entry = { anyOf: [{ properties: { mode: { enum: ["on"] } } }] };
    const schema = {
      properties: { list: { items: entry }, map: { additionalProperties: { properties: { x: {} } } } },
    };
    expect(fieldsOf(schema)).to.deep.equal([
      ".list",
      ".list[].mode",
      '.list[].mode = "on"',
      ".map",
      ".map.*.x",
    ]);
  });
});
