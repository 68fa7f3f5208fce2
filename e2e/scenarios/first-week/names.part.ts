import { userNamespace } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { clusterOs, kubectl, must, patch } from "../../support/cluster-os.ts";
import { newPassword, reachHub } from "../../support/jupyter.ts";
import { LaptopKubectl, LIST_PODS } from "../../support/laptop-kubectl.ts";
import { eventually } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { addUser, ssh } from "../../support/users.ts";

const NAME = "ada.lovelace";
const NAMESAKE = "ada-lovelace";
const CELL =
  'import os, pwd; print(pwd.getpwuid(os.getuid()).pw_name, os.getcwd(), "SLURM_JOB_ID" in os.environ)';

export function names(lab: Lab): void {
  describe(`the user ${NAME}`, () => {
    const password = newPassword();
    let user: HubUser;

    before("she and a namesake are added", async () => {
      await must(["user", "add", NAMESAKE, "--no-wait"]);
      await addUser(lab, NAME, await lab.machines());
      const { url, client } = await reachHub(lab, await lab.machine(1));
      const link = JSON.parse(await must(["user", "link", NAME, "-o", "json"])) as {
        readonly passwordLink: string;
      };
      user = await client.redeemLink(url, NAME, link.passwordLink, password);
    });

    after("both are removed", async () => {
      for (const name of [NAME, NAMESAKE]) {
        await clusterOs(["user", "remove", name]);
        await kubectl("delete", "namespace", userNamespace(name), "--ignore-not-found", "--wait=false");
        await lab.laptop().run(["rm", "-rf", name]);
      }
    });

    it("logs in over SSH and runs a job", async () => {
      const machine = await lab.machine(2);
      const job = "srun --immediate=60 --mem=100M --time=2 sh -c 'id -un; pwd'";
      expect(await withController(() => ssh(lab, NAME, machine, job))).to.equal(`${NAME}\n/home/${NAME}\n`);
    });

    for (const [profile, isJob] of Object.entries({ pod: "False", slurm: "True" }))
      it(`has a notebook of the profile ${profile}`, async () => {
        try {
          await user.start(profile);
          expect(await user.runCell(CELL)).to.equal(`${NAME} /home/${NAME} ${isJob}\n`);
        } finally {
          await user.stop();
        }
      });

    it(`has a kubeconfig, for another namespace than that of ${NAMESAKE}`, async () => {
      const own = await LaptopKubectl.forUser(lab, NAME);
      const other = await LaptopKubectl.forUser(lab, NAMESAKE);
      const pod = ["run", "p", "--image=registry.local/pause:3.10.1", "--dry-run=server"];
      const output = "--output=jsonpath={.metadata.namespace} {.spec.securityContext.runAsUser}";
      const uid = (await (await lab.machine(1)).run(["id", "-u", NAME])).trim();
      await eventually("her pod is admitted", async () => {
        expect(await own.run([...pod, output])).to.equal(`user--ada-lovelace ${uid}`);
      });
      const denied = await other.exec([...LIST_PODS, `--namespace=${userNamespace(NAME)}`]);
      expect(denied.stderr).to.include("Forbidden");
    });

    it("runs sudo as an administrator", async () => {
      await patch("clusteruser", NAME, { spec: { admin: true } });
      const machine = await lab.machine(2);
      const sudo = ["runuser", "--login", NAME, "--command", "sudo --stdin id -un"];
      await eventually("sudo", async () => {
        expect(await machine.run(sudo, { stdin: Buffer.from(`${password}\n`) })).to.equal("root\n");
      });
    });
  });
}
