import { USER_LIMITS_NAME, userNamespace } from "@cluster-os/api";
import type { Lab } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { kubectl, must } from "../../support/cluster-os.ts";
import { NAMESPACE_FLAG, newPassword, reachHub } from "../../support/jupyter.ts";
import { labNodes } from "../../support/machines.ts";
import { largeShareMib } from "../../support/pool.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";

const SIZE = { cpus: 1, memory: "768Mi", timeLimit: "30m" };

/** A killed kernel sends no reply. So the cell allocates after it has returned, and a child creates a file when the kernel dies. */
const oversizedCell = (file: string): string => `
import os, subprocess, threading
child = subprocess.Popen("cat; touch ~/${file}", shell=True, stdin=subprocess.PIPE, start_new_session=True)
threading.Timer(3, lambda: b"x" * 2**31).start()
print(os.getppid())`;

async function expectOnlyKernelKilled(user: HubUser): Promise<void> {
  const file = uniqueName("killed");
  const server = await user.runCell(oversizedCell(file));
  const isKilled = async (): Promise<void> => {
    expect((await user.request(`/user/${user.name}/api/contents/${file}`)).status).to.equal(200);
  };
  await eventually("the kernel is killed", isKilled, MINUTE_MS);
  const check = `import os; os.remove(os.path.expanduser("~/${file}")); print(os.getppid())`;
  expect(await user.runCell(check), "the parent of the restarted kernel").to.equal(server);
}

export function notebooks(lab: Lab): void {
  describe("notebooks", () => {
    let ada: HubUser;

    before("ada logs in", async () => {
      const { url, client } = await reachHub(lab, await lab.machine(1));
      const link = JSON.parse(await must(["user", "link", "ada", "-o", "json"])) as {
        readonly passwordLink: string;
      };
      ada = await client.redeemLink(url, "ada", link.passwordLink, newPassword());
    });
    afterEach("her server stops", () => ada.stop());

    it("the form offers sizes, and shows what is free for pods and jobs", async () => {
      const check = async (): Promise<void> => {
        const { text } = await ada.page("/hub/spawn");
        expect(text).to.include('name="pod.memory"').and.include('name="slurm.cpus"');
        expect(text.match(/Free on the emptiest node/g)).to.have.length(2);
      };
      await eventually("the figures", check, MINUTE_MS);
    });

    it("a pod has the chosen size, and survives an oversized cell", async () => {
      await ada.start("pod", SIZE);
      const selector = "--selector=hub.jupyter.org/username=ada,hub.jupyter.org/servername!=cluster-os-trial";
      const output = "--output=jsonpath={.items[0].spec.containers[0].resources}";
      const memory = String(768 * 2 ** 20);
      expect(JSON.parse(await kubectl("get", "pods", NAMESPACE_FLAG, selector, output))).to.deep.equal({
        requests: { cpu: "50m", memory },
        limits: { cpu: "1", memory },
      });
      await expectOnlyKernelKilled(ada);
    });

    it("a job has the chosen size, and survives an oversized cell", async () => {
      const cpus = Math.min(2, Number(await (await lab.machine(1)).run(["nproc"])));
      await ada.start("slurm", { ...SIZE, cpus });
      const squeue = ["squeue", "--noheader", "--user=ada", "--name=jupyter", "--format=%C %m %l"];
      expect(await (await lab.machine(1)).run(squeue)).to.include(`${cpus} 768M 30:00`);
      await expectOnlyKernelKilled(ada);
    });
  });

  it("the kubelet kills single processes, as cgroup v2 needs", async () => {
    const node = await kubectl("get", "nodes", "--output=jsonpath={.items[0].metadata.name}");
    expect(await kubectl("get", `--raw=/api/v1/nodes/${node}/proxy/configz`)).to.include(
      '"singleProcessOOMKill":true',
    );
  });

  it("a user's quota admits a pod of most of a node, but not of two nodes", async () => {
    const namespace = `--namespace=${userNamespace("grace")}`;
    const limitOf = (requests: object): Promise<string> => {
      const containers = [{ name: "sized", image: "registry.local/pause:3.10.1", resources: { requests } }];
      const overrides = `--overrides=${JSON.stringify({ spec: { containers } })}`;
      const output = "--output=jsonpath={.spec.containers[0].resources.limits.memory}";
      return kubectl("run", "sized", namespace, "--image=overridden", "--dry-run=server", overrides, output);
    };
    const kib = await kubectl("get", "nodes", "--output=jsonpath={.items[0].status.capacity.memory}");
    const ofNode = (share: number) => ({ memory: `${Math.ceil((parseInt(kib) * share) / 2 ** 20)}Gi` });
    await must(["kubeconfig", "--user", "grace"]);
    try {
      await eventually(
        "the quota",
        async () => {
          expect(await limitOf(ofNode(2)).catch(String)).to.include(`exceeded quota: ${USER_LIMITS_NAME}`);
        },
        MINUTE_MS,
      );
      expect(await limitOf({})).to.equal("512Mi");
      const node = (await labNodes(lab))[0] ?? expect.fail("the lab has no node");
      const memory = `${Math.floor((await largeShareMib(node)) / 1024)}Gi`;
      expect(await limitOf({ memory })).to.equal(memory);
    } finally {
      await must(["kubeconfig", "--user", "grace", "--revoke"]);
    }
  });
}
