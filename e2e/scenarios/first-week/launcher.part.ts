import type { Lab, Machine } from "@cluster-os/lab";
import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { must, patch } from "../../support/cluster-os.ts";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { runAs, uniqueName } from "../../support/users.ts";

const FILL =
  "mkdir -p big; dd if=/dev/zero of=big/$$ bs=1M count=12 conv=fsync; dd if=/dev/zero of=big/small.$$ bs=4k count=1 conv=fsync";
const BREAK =
  "mkdir -p .jupyter && echo 'raise SystemExit' >.jupyter/jupyter_server_config.py && echo 'raise SystemExit' >pathlib.py";

/** Prints the port of a web server that outlives the cell's kernel. */
const SERVE = `import subprocess, sys
command = [sys.executable, "-Ium", "http.server", "--bind=127.0.0.1", "0"]
shell = subprocess.Popen(["setsid", "--fork", *command], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
print(shell.stdout.readline().split()[5])`;

async function fetchFrom(user: HubUser, path: string, status = 200, method = "GET"): Promise<string> {
  const response = await user.request(`/user/${user.name}/${path}`, method);
  expect(response.status, `${method} ${path}: ${response.text.slice(0, 2000)}`).to.equal(status);
  return response.text;
}

export function launcher(lab: Lab): void {
  describe("a notebook server in a full and broken home", () => {
    let user: HubUser;
    let machine: Machine;

    before(async () => {
      machine = (await lab.machines())[0] ?? expect.fail("the lab has no machine");
      user = await addHubUser(await reachHub(lab, machine), uniqueName("untidy"));
      await patch("clusteruser", user.name, { spec: { homeQuota: "20Mi" } });
      const run = (script: string) => runAs(machine, user.name, `cd || exit; ${script}`);
      await eventually(
        "the home",
        async () => expect(await run(BREAK)).to.include({ exitCode: 0 }),
        MINUTE_MS,
      );
      const isFull = async () => expect((await run(FILL)).stderr).to.match(/small.*Disk quota exceeded/);
      await eventually("the quota", isFull, 2 * MINUTE_MS);
      expect(await run("chmod 0 .")).to.include({ exitCode: 0 });
    });
    after(async () => {
      await user.stop();
      await must(["user", "remove", user.name]);
    });

    it("starts in a pod, explains the problem, and lets the user delete files", async () => {
      await user.start("pod");
      expect(await fetchFrom(user, "lab")).to.include(`/home/${user.name} is full`);
      await fetchFrom(user, "api/contents/big", 204, "DELETE");
      const write = "dd if=/dev/zero of=room bs=1M count=1 conv=fsync";
      const hasRoom = async () => expect(await runAs(machine, user.name, write)).to.include({ exitCode: 0 });
      await eventually("free space", hasRoom, MINUTE_MS);
    });

    it("starts in safe mode in a job, and shows /shared", async () => {
      await user.stop();
      await user.start("slurm");
      expect(await fetchFrom(user, "lab")).to.include("jupyter_server_config.py, line 1");
      expect(JSON.parse(await fetchFrom(user, "api/contents/shared"))).to.include({ type: "directory" });
    });

    it("shows a page of the user through the hub", async () => {
      const port = await user.runCell(SERVE);
      expect(port).to.match(/^\d+\n$/);
      expect(await fetchFrom(user, `proxy/${port.trim()}/`)).to.include("pathlib.py");
    });
  });
}
