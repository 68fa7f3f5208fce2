import { expect } from "chai";
import { files, read } from "./workspace.ts";

const ALIAS = /@deprecated .*\n\s*(?:type )?(?:\w+ as )?(\w+),/g;
const IMPORT = /import (?:type )?\{([^}]*)\} from "(@cluster-os\/[\w-]+)[\w/-]*"/g;

const sources = files.filter((file) => file.endsWith(".ts"));

/** The deprecated aliases of all packages, each as "PACKAGE NAME". */
const aliases = new Set(
  sources.flatMap((file) => [...read(file).matchAll(ALIAS)].map(([, name]) => `${packageOf(file)} ${name}`)),
);

function packageOf(file: string): string {
  const directory = /^(?:(?:apps|libs)\/)?[^/]+/.exec(file)?.[0];
  return (JSON.parse(read(`${directory}/package.json`)) as { name: string }).name;
}

describe("deprecated aliases", () => {
  it("are found in the packages", () => {
    expect([...aliases]).to.include.members([
      "@cluster-os/slurm WishedDrain",
      "@cluster-os/api parseConfigFile",
    ]);
  });

  it("are not imported by the repository's own code", () => {
    const uses = sources.flatMap((file) =>
      [...read(file).matchAll(IMPORT)]
        .flatMap(([, names = "", from]) =>
          names.split(",").map((name) => `${from} ${/^\s*(?:type )?(\w*)/.exec(name)?.[1]}`),
        )
        .filter((imported) => aliases.has(imported))
        .map((imported) => `${file}: ${imported}`),
    );
    expect(uses).to.deep.equal([]);
  });

  it("are re-exported only by the index.ts beside them", () => {
    const importers = sources.filter((file) => /from "[./\w-]*\/deprecated\.ts"/.test(read(file)));
    expect(importers.filter((file) => !file.endsWith("/index.ts"))).to.deep.equal([]);
  });
});
