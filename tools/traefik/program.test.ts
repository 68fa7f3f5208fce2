import { mkdtempDisposable, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { goComponents } from "../licenses/components.ts";
import { buildInfo, downloadTraefik } from "./program.ts";

describe("Traefik's package", () => {
  it("is refused if it is missing or not the pinned one, with advice", async () => {
    await using scratch = await mkdtempDisposable(join(tmpdir(), "traefik-"));
    const source = join(scratch.path, "other.conda");
    const failure = (): Promise<string> =>
      downloadTraefik(`file://${source}`, join(scratch.path, "copy")).then(() => "", String);
    expect(await failure()).to.match(/Cannot download Traefik.*\nSet TRAEFIK_URL/);
    await writeFile(source, "another package");
    expect(await failure()).to.match(/has the SHA-256 \w{64} instead of \w{64}\. Set TRAEFIK_URL/);
  });

  it("lists the modules that were compiled, with replacements and without Traefik's own directories", () => {
    const lines = [
      "\xff Go buildinf:\x08\x02\0\0\x08go1.26.2\xad\x8bpath\texample.com/main/cmd",
      "mod\texample.com/main\t(devel)\t",
      "dep\texample.com/a\tv1.0.0\t",
      "dep\texample.com/b\tv2.0.0",
      "=>\texample.com/fork\tv2.0.1\t",
      "",
      "dep\texample.com/main/part\tv0.0.0",
      "=>\t./part\t(devel)\t",
      "build\t-trimpath=true",
    ];
    const found = goComponents(buildInfo(Buffer.from(lines.join("\n"), "latin1")));
    expect(found.map(({ name, version }) => `${name} ${version}`)).to.deep.equal([
      "stdlib 1.26.2",
      "example.com/a v1.0.0",
      "example.com/fork v2.0.1",
    ]);
  });
});
