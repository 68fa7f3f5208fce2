import type { Lab } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { SMALL_WHEEL, WRITE_SMALL_WHEEL } from "../../support/small-wheel.ts";
import { uniqueName } from "../../support/users.ts";
import { RUN_EXAMPLE } from "../jupyter/example.part.ts";

export function kernel(lab: Lab): void {
  describe("the default kernel", () => {
    let user: HubUser;

    before(async () => {
      const machine = (await lab.machines())[0] ?? expect.fail("the lab has no machine");
      user = await addHubUser(await reachHub(lab, machine), uniqueName("kernel"));
    });
    after(async () => {
      await user.stop();
      await must(["user", "remove", user.name]);
    });

    it("has the scientific packages, git and pip in a pod", async () => {
      await user.start("pod");
      const imports = "import ipywidgets, matplotlib, numpy, pandas, scipy, sklearn";
      expect(await user.runCell(`${imports}; print(numpy.arange(5).sum())`)).to.equal("10\n");
      expect(await user.runCell("!git --version && ssh -V")).to.match(/git version.*OpenSSH/s);
      expect(await user.runCell(`${WRITE_SMALL_WHEEL}\n%pip install ./${SMALL_WHEEL}`)).to.include(
        "Successfully installed small-1.0",
      );
      expect(await user.runCell("import small; small.main()")).to.equal("42\n");
    });

    it("finds the pod's package in a job, and in that job's login shell", async () => {
      await user.stop();
      await user.start("slurm");
      expect(await user.runCell("import small; small.main()")).to.equal("42\n");
      expect(await user.runCell("!bash --login -c 'small && pip uninstall --yes small'")).to.match(
        /42.*Successfully uninstalled small-1.0/s,
      );
    });

    it("plots the example notebook's result from all free nodes", async () => {
      const output = await user.runCell(`${RUN_EXAMPLE}\nprint(len(axes.containers), "colors")`);
      const free = /(\d+) of \d+ nodes have a free CPU/.exec(output)?.[1] ?? expect.fail(output);
      expect(output).to.include(`pi is 3.1415926536, computed by ${free} rank`).and.include(`${free} colors`);
    });
  });
}
