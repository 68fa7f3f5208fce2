import { mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { keyOf } from "../deb/cache.ts";
import { shareFiles } from "./share-files.ts";

const LAYER = `lab-root/${keyOf("layer")}/usr/lib/cluster-os/jupyter`;
const ENVIRONMENT = `jupyter/environment/${keyOf("environment")}`;
const DEBIAN = `jupyter/debian/${keyOf("debian")}`;

describe("sharing the cache's files with the lab's layers", () => {
  let cache = "";
  beforeEach(() => void (cache = mkdtempSync(join(tmpdir(), "cluster-os-share-"))));
  afterEach(() => rmSync(cache, { recursive: true }));

  const inodeOf = (path: string): number => statSync(join(cache, path)).ino;
  function write(path: string, { letter = "a", mode = 0o644, time = 1 } = {}): string {
    mkdirSync(dirname(join(cache, path)), { recursive: true });
    writeFileSync(join(cache, path), letter.repeat(20_000), { mode });
    utimesSync(join(cache, path), time, time);
    return path;
  }

  it("links only equal files of finished entries, and leaves the layer's in place", () => {
    const source = inodeOf(write(`${LAYER}/file`));
    const equal = [write(`${ENVIRONMENT}/tree/file`, { time: 2 }), write(`${DEBIAN}/same`)];
    const others = [
      write(`helm/${keyOf("content")}/program`, { letter: "b" }),
      write(`helm/${keyOf("mode")}/program`, { mode: 0o755 }),
      write(`jupyter/debian/${keyOf("time")}/file.py`, { time: 2 }),
      write("helm/draft.1.a/program"),
    ];
    shareFiles(cache);
    expect([`${LAYER}/file`, ...equal].map(inodeOf)).to.deep.equal([source, source, source]);
    expect(others.map(inodeOf)).not.to.include(source);
    expect(readFileSync(join(cache, ENVIRONMENT, "tree/file"), "utf8")).to.equal("a".repeat(20_000));
  });

  it("keeps the times of Debian's files out of Jupyter's package", () => {
    const paths = [write("root-tree/base-1/jinja2.py"), write(`${ENVIRONMENT}/jinja2.py`, { time: 2 })];
    shareFiles(cache);
    expect(new Set(paths.map(inodeOf)).size).to.equal(2);
  });

  it("does not link two files of one entry to each other, also in a second run", () => {
    write(`${LAYER}/file`);
    const twins = ["one", "two"].map((name) => write(`${ENVIRONMENT}/${name}`));
    for (let run = 0; run < 2; run++) shareFiles(cache);
    expect(new Set(twins.map(inodeOf)).size).to.equal(2);
  });
});
