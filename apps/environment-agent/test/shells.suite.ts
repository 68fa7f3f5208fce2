import { mkdir, readFile, writeFile } from "node:fs/promises";
import { environmentPrefix } from "@cluster-os/api";
import { expect } from "chai";
import { asUser, desire, makeVersion, NEW, newNode, OLD, settle } from "./node.ts";

const variables = {
  QUOTES: `it's "so" ]] \\ \\n \\`,
  CODE: "$(echo a) `echo b` $HOME; echo c & | > d # e !f",
  SPACES: "  two  words * ~ {a,b} ",
  UNICODE: "größe 日本",
  LIST: "a::b:a//c/",
  WORD: "false",
  EMPTY: "",
};
const PRINT = `printenv ${Object.keys(variables).join(" ")}`;
const VALUES = Object.values(variables).join("\n");
const ABSENT = "c".repeat(16);

const login = (script: string) => asUser("bash", "-lc", script);
const job = (script: string) =>
  asUser("env", "BASH_ENV=/usr/lib/cluster-os/shell/init.sh", "bash", "-euo", "pipefail", "-c", script);

describe("shells", () => {
  before(async () => {
    await newNode();
    const environments = [
      { name: "science", default: NEW, versions: [NEW, OLD], kernel: true },
      { name: "py3.12", default: OLD, versions: [OLD], kernel: false },
      { name: "first", versions: [NEW], kernel: true },
      { name: "behind", default: ABSENT, versions: [ABSENT, OLD], kernel: true },
    ];
    await desire([await makeVersion(NEW, { variables }), await makeVersion(OLD)], { environments });
    await settle();
    await mkdir("/opt/own");
    await writeFile("/opt/own/conda", '#!/bin/sh\necho "own $*"\n', { mode: 0o755 });
    await writeFile("/opt/own/activate", "echo own activate\n");
    for (const path of ["etc/profile.d", "envs/py3.12"])
      await mkdir(`/opt/own/miniconda3/${path}`, { recursive: true });
    await writeFile("/opt/own/miniconda3/etc/profile.d/conda.sh", 'conda() { echo "sourced $*"; }\n');
    await mkdir("/opt/listed/.conda", { recursive: true });
    await writeFile("/opt/listed/.conda/environments.txt", "/opt/own/miniconda3/envs/py3.12\n");
  });

  const works: Record<string, string> = {
    "module purge; module load science; which-version; echo $TOOL_HOME": `${NEW}\n${environmentPrefix(NEW)}/share`,
    [`IFS=$'\\n\\t'; ml science/${OLD}; which-version`]: OLD,
    "module load science; module load py3.12 2>/dev/null; which-version; echo ${CODE-gone}": `${OLD}\ngone`,
    "export WORD=mine; module load science; module purge; echo $PATH $WORD ${TOOL_HOME-} ${CONDA_PREFIX-}":
      "/usr/bin:/bin mine",
    'module load anaconda3; conda init bash; eval "$(conda shell.bash hook)"; conda activate science; which-version':
      NEW,
    'source "$(conda info --base)/etc/profile.d/conda.sh"; conda activate base; conda activate py3.12; conda list; conda deactivate; echo $PATH':
      "tool-1.0-0\n/usr/bin:/bin",
    "source activate science; which-version; source deactivate; echo $PATH": `${NEW}\n/usr/bin:/bin`,
    "conda run --no-capture-output -n science which-version": NEW,
    "conda env list | cut -d ' ' -f 1": "behind\npy3.12\nscience",
    "PATH=$PATH:/opt/own; conda activate science; source activate": "own activate science\nown activate",
    "HOME=/opt/own; command -v conda >/dev/null || source ~/miniconda3/etc/profile.d/conda.sh; conda activate mine":
      "sourced activate mine",
    "HOME=/opt/listed sh -lc 'conda activate py3.12'": "sourced activate py3.12",
    "HOME=/opt/own; conda activate science; which-version; conda deactivate; echo $PATH": `${NEW}\n/usr/bin:/bin`,
    "cd /opt/own; source activate": "own activate",
    "conda() { echo own function; }; bash -c conda": "own function",
    "export CONDA_EXE=x; conda() { __conda_activate; }; bash -c 'conda activate science; which-version'": NEW,
  };
  for (const [script, output] of Object.entries(works)) {
    it(`run: ${script}`, async () => {
      expect(await job(script)).to.equal(output);
    });
  }

  const explains = {
    "conda activate other": "no environment named 'other'",
    "conda activate mine": "For your own conda",
    "conda install numpy": "cluster-os env create",
    "module load first": "is not ready on all nodes",
    "module load behind": "is not on this node",
    "sh -c 'module load science'": "#!/bin/bash -l",
  };
  for (const [script, message] of Object.entries(explains)) {
    it(`explain: ${script}`, async () => {
      expect((await job(script)).replaceAll(/\s+/g, " "))
        .to.contain(message)
        .and.match(/exit \d+$/);
    });
  }

  it("keep values as text", async () => {
    expect(await login(`module load science; ${PRINT}`)).to.equal(VALUES);
    expect(await asUser("sh", "-lc", `conda activate science; ${PRINT}`)).to.equal(VALUES);
    expect(await job(`/opt/cluster-os/run science ${PRINT}`)).to.equal(VALUES);
  });

  it("list only environments", async () => {
    expect(await login("module --terse avail"))
      .to.contain(`science/${NEW}`)
      .and.not.contain("conda");
  });

  it("start a kernel's command in its environment", async () => {
    const { argv } = JSON.parse(
      await readFile("/opt/cluster-os/jupyter/kernels/science/kernel.json", "utf8"),
    ) as { argv: string[] };
    expect(await asUser(...argv.slice(0, argv.indexOf("python")), "printenv", "TOOL_HOME")).to.equal(
      `${environmentPrefix(NEW)}/share`,
    );
    expect(await asUser("ls", "/opt/cluster-os/jupyter/kernels")).to.equal("behind\nscience");
  });
});
