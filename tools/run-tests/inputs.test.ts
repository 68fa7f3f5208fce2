import { dirname, join, matchesGlob } from "node:path";
import { expect } from "chai";
import { files, projects, read } from "../repository/workspace.ts";

interface Manifest {
  readonly nx?: { readonly namedInputs?: { readonly external?: readonly string[] } };
}

/** Their effect on a test is part of the `host` input, or they are an input of every test. */
const COVERED = ["tools/root-tree/build.sh", "tools/kube/build.sh", "tools/test/mocha.ts"];

/** Nx would replay a test's result after a file that it reads has changed, unless the project declares that file. */
describe("files outside a project that its tests read", () => {
  for (const project of projects.filter((directory) => !["tools", "e2e"].includes(directory))) {
    it(`${project} lists them in nx.namedInputs.external of its package.json`, () => {
      const { nx } = JSON.parse(read(`${project}/package.json`)) as Manifest;
      const declared = (nx?.namedInputs?.external ?? []).map((glob) => glob.replace("{workspaceRoot}/", ""));
      const named = files
        .filter((file) => file.startsWith(`${project}/test/`) && file.endsWith(".ts"))
        .flatMap((file) =>
          [...read(file).matchAll(/["`]((?:\.\.\/)+(?:docs|infra|tools|libs|apps)\/[^"`$]*)/g)].map(
            ([, path = ""]) => join(dirname(file), path),
          ),
        );
      const undeclared = files
        .filter((file) => named.some((path) => file === path || file.startsWith(join(path, "/"))))
        .filter((file) => !file.startsWith(`${project}/`) && !COVERED.includes(file))
        .filter((file) => !declared.some((glob) => matchesGlob(file, glob)));
      expect(undeclared).to.deep.equal([]);
    });
  }
});
