import { join } from "node:path";
import { expect } from "chai";
import { libraries, read } from "./workspace.ts";

/** A deprecated.ts lists its own names. */
const WILDCARD = /^export (type )?\*(?! from "\.\/deprecated\.ts").*/gm;

describe("the entry points of libraries", () => {
  for (const library of libraries)
    it(`list the exports of ${library}, so that no name is released by accident`, () => {
      const { exports } = JSON.parse(read(`${library}/package.json`)) as {
        readonly exports: Readonly<Record<string, { readonly "@cluster-os/source": string }>>;
      };
      const sources = Object.values(exports).map((entry) => read(join(library, entry["@cluster-os/source"])));
      expect(sources.flatMap((source) => source.match(WILDCARD) ?? [])).to.deep.equal([]);
    });
});
