import { SMALL_WHEEL, WRITE_SMALL_WHEEL } from "@cluster-os/tools/small-wheel";
import { expect } from "chai";
import { asUser, desire, makeVersion, NEW, newNode, OLD, settle } from "./node.ts";

const BASE = "/home/ada/.local/share/cluster-os/python/science/3.13";
const IMPORT = "python -c 'import small; print(small.__file__)'";
const login = (script: string) => asUser("bash", "-lec", script);

describe("a user's packages, in an environment without pip", function () {
  this.timeout(500_000);
  before(async () => {
    await newNode();
    const environments = [
      { name: "science", default: NEW, versions: [NEW, OLD], kernel: true },
      { name: "other", default: NEW, versions: [NEW], kernel: true },
    ];
    await desire(await Promise.all([NEW, OLD].map((id) => makeVersion(id, { hasPython: true }))), {
      environments,
    });
    await settle();
    await asUser("python3", "-c", WRITE_SMALL_WHEEL);
    expect(await login(`module load science/${OLD}; pip install --no-index ./${SMALL_WHEEL}`)).to.match(
      /Successfully installed small-1.0$/,
    );
  });

  for (const enter of ["module load science;", "/opt/cluster-os/run science"]) {
    it(`are in the next version, with their commands: ${enter}`, async () => {
      expect(await login(`${enter} ${IMPORT}`)).to.equal(`${BASE}/lib/python3.13/site-packages/small.py`);
      expect(await login(`${enter} small`)).to.equal("42");
      expect(await asUser("cat", `${BASE}/bin/small`)).not.to.include(OLD);
    });
  }

  it("are in no other environment", async () => {
    for (const enter of ["module load other;", "/opt/cluster-os/run other"])
      expect(await login(`module load science; ${enter} ${IMPORT}`)).to.include("No module named 'small'");
  });

  it("leave no variables after the module is unloaded", async () => {
    const print = "echo $PATH $PYTHONPATH $PYTHONUSERBASE";
    expect(await login(`module load science; module purge; ${print}`)).to.equal(await login(print));
  });

  it("can be imported by the kernel that installed the first of them", async () => {
    const install = `[sys.executable, "-m", "pip", "install", "-q", "--no-index", "${SMALL_WHEEL}"]`;
    const cell = `import subprocess, sys; subprocess.run(${install}); import pip._vendor, small; small.main()`;
    expect(await asUser("/opt/cluster-os/run", "other", "python", "-c", cell)).to.equal("42");
  });
});
