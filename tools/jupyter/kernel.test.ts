import { existsSync } from "node:fs";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { execa } from "execa";
import { SMALL_WHEEL, WRITE_SMALL_WHEEL } from "../test/small-wheel.ts";
import { cacheOf, debianRoot, SERVER_TREE } from "./debian.ts";
import { collectOwnFiles, environmentKey, stageServerTree } from "./server-tree.ts";

/** `jupyter run` would give up after ten seconds. */
const RUN_CELL = `from jupyter_client import run_kernel
with run_kernel(kernel_name="python3") as kernel: kernel.execute_interactive(open("cell").read())`;

describe("the default kernel in the notebook image", function () {
  this.timeout(600_000);
  let directory = "";

  before(async function () {
    directory = await mkdtemp(join(tmpdir(), "cluster-os-kernel-"));
    if (process.getuid?.() !== 0 || !existsSync(join(cacheOf("environment"), await environmentKey()))) {
      console.log("      skipped: needs root, and a build of cluster-os-jupyter");
      this.skip();
    }
    await collectOwnFiles(join(directory, "own"));
    await stageServerTree(join(directory, "package"), join(directory, "own"));
  });
  afterEach(() => rm(join(directory, "home"), { recursive: true, force: true }));
  after(() => rm(directory, { recursive: true, force: true }));

  async function shell(script: string): Promise<string> {
    const options = { env: { SCRIPT: script }, stdin: "ignore", killSignal: "SIGKILL" } as const;
    return (await execa(join(import.meta.dirname, "in-pod.sh"), [await debianRoot(), directory], options))
      .stdout;
  }

  it("has the scientific packages", async () => {
    const modules = "ipywidgets, matplotlib.figure, numpy.testing, pandas.testing, scipy.stats, sklearn";
    expect(await shell(`python -c 'import ${modules}; print(scipy.stats.norm.cdf(0))'`)).to.equal("0.5");
  });

  it("leaves out jsonschema's slow check of IRIs, which no schema of the tree needs", async () => {
    const formats = await shell("python -c 'import jsonschema; print(*jsonschema.FormatChecker.checkers)'");
    expect(formats.split(" ")).to.include("uri").and.not.include("iri");
    const schemas = `grep -rlE --include='*.json' --include='*.y*ml' 'format"?: *"?iri' ${SERVER_TREE} || true`;
    expect(await shell(schemas)).to.equal("");
  });

  it("has the everyday tools", async () => {
    const script = `type file nano rsync screen ssh strace unzip vi vim wget zip zsh >&2; git init -q one
      git -C one -c user.name=Ada -c user.email=ada@example.org commit -q --allow-empty -m first
      git clone -q one two; git -C two log --format=%s`;
    expect(await shell(script)).to.equal("first");
  });

  it("has the system libraries of manylinux wheels, without Mesa", async () => {
    const libraries =
      "EGL.so.1 GL.so.1 ICE.so.6 SM.so.6 Xext.so.6 Xrender.so.1 atomic.so.1 gomp.so.1 gthread-2.0.so.0";
    const load = `python -c 'import ctypes, sys; [ctypes.CDLL("lib" + name) for name in sys.argv[1:]]' ${libraries}`;
    expect(await shell(`${load}; find /usr/lib -name 'libLLVM*' -o -name 'libgallium*'`)).to.equal("");
  });

  it("uses UTF-8 for locales that are not installed", async () => {
    const script =
      "for name in en_US.UTF-8 de_CH.utf8 en_DE.UTF-8 en_IN UTF-8; do LC_ALL=$name bash -c 'locale charmap'; done";
    expect(await shell(`{ ${script}; } 2>&1 | uniq`)).to.equal("UTF-8");
  });

  it("exports a notebook with plots, formulas and tables in every format of the menu", async () => {
    const run = async (name: string): Promise<string> =>
      `${SERVER_TREE}/bin/python -I - <<'END'\n${await readFile(join(import.meta.dirname, name), "utf8")}END\n`;
    const formats = await shell((await run("report-notebook.py")) + (await run("export-all.py")));
    expect(formats.split("\n").join()).to.equal("asciidoc,html,latex,markdown,pdf,rst,script,slides");
    const pdf = await readFile(join(directory, "home/report.pdf"), "latin1");
    for (const part of [/^%PDF-/, /\/Subtype ?\/Image/, /NewCMMath/, /WenQuanYi/])
      expect(part.test(pdf), String(part)).to.equal(true);
  });

  it("installs a wheel from a cell, imports the modules beside the notebook, and uninstalls in a terminal", async () => {
    const cell = `${WRITE_SMALL_WHEEL}\n%pip install --no-index ./${SMALL_WHEEL}\nimport mine, small; small.main()`;
    const run = `touch mine.py; echo 'raise SystemExit' >pathlib.py; echo '${cell}' >cell; python -I -c '${RUN_CELL}'`;
    expect(await shell(run)).to.match(/42$/);
    expect(await shell("small; pip uninstall --yes small")).to.match(/^42\n.*Successfully uninstalled/s);
  });

  it("finds what the user installed for the node's Python, after its own packages", async () => {
    const script = `site=~/.local/lib/python3.13/site-packages; mkdir -p $site
      echo 'print(__name__)' | tee $site/earlier.py >$site/traitlets.py; python -c 'import earlier, traitlets'`;
    expect(await shell(script)).to.equal("earlier");
  });

  it("prefers the user's packages, which the server never loads", async () => {
    const script = `echo 'print("mine")' >"$(python -m site --user-site)/traitlets.py"
      python -c 'import os, traitlets; print(os.system("jupyter kernelspec list >&2"))'`;
    expect(await shell(script)).to.equal("mine\n0");
  });
});
