/** Three containers of the node image, run by Podman with the options of the compose file. CLUSTER_OS_KEEP_LAB leaves them running. */
import { join } from "node:path";
import { JUPYTERHUB_NAME, STORAGE_REPORT_PATH, StorageNodeStatus } from "@cluster-os/api";
import { readCompose } from "@cluster-os/tools/compose";
import { JupyterClient, localRunner } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { newPassword, WHO_AND_WHERE } from "../../support/jupyter.ts";
import { curl } from "../../support/laptop-curl.ts";
import { eventually, MINUTE_MS, scenario } from "../../support/scenario.ts";
import { Containers, DIRECTORY, LAN } from "./containers.ts";

/** Where the compose file publishes the front door of m1. */
const HUB = "https://127.0.0.1:8443";
const USER = "hedy";

const MOUNT_IMAGE = `cd /var/lib/cluster-os-environments
mkdir -p /tmp/source /tmp/mounted
echo mounted >/tmp/source/file
mksquashfs /tmp/source test.squashfs -quiet -no-progress
mount --types squashfs --options ro,loop test.squashfs /tmp/mounted
cat /tmp/mounted/file
umount /tmp/mounted
rm test.squashfs`;

scenario({ nodes: 0, waits: { atLeastMs: 15 * MINUTE_MS, everyMs: 5000 }, minutes: 30, diskGib: 30 });

describe("three containers of the node image", function () {
  this.timeout(30 * MINUTE_MS);
  let containers: Containers;

  before("the image is built, and the containers start", async function () {
    this.timeout(60 * MINUTE_MS);
    containers = new Containers(await readCompose());
    await containers.start();
  });
  after(async function () {
    if (!this.test?.parent?.tests.every((test) => test.isPassed())) await containers.saveJournals();
    if (process.env["CLUSTER_OS_KEEP_LAB"] === undefined) await containers.remove();
  });

  it("run a notebook cell in a pod, which writes to the shared /home", async () => {
    for (const name of containers.names)
      await eventually(`${name} has /home`, async () => {
        const report = StorageNodeStatus.parse(
          JSON.parse(await containers.run(name, "cat", STORAGE_REPORT_PATH)),
        );
        expect([report.mount.state, report.home?.state]).to.deep.equal(["Mounted", "Shared"]);
      });
    const kubectl = ["kubectl", "--kubeconfig=/etc/kubernetes/admin.conf"];
    await eventually("the JupyterHub is Ready", () =>
      containers.run("m1", ...kubectl, "wait", "--for=condition=Ready", `jupyterhub/${JUPYTERHUB_NAME}`),
    );
    const caFile = join(DIRECTORY, "ca.crt");
    await eventually("the hub at the published port", async () => {
      await curl(LAN, "--insecure", "--output", caFile, `${HUB}/hub/ca.crt`);
      await curl(LAN, "--cacert", caFile, `${HUB}/hub/health`);
    });

    const added = await containers.run("m1", "cluster-os", "user", "add", USER, "-o", "json");
    const { passwordLink } = JSON.parse(added) as { readonly passwordLink: string };
    const user = await new JupyterClient(localRunner(LAN.laptop), caFile).redeemLink(
      HUB,
      USER,
      passwordLink,
      newPassword(),
    );
    await user.start("pod");
    const file = `/home/${USER}/from-notebook`;
    const printed = await user.runCell(
      `${WHO_AND_WHERE}\nwith open("${file}", "w") as file: file.write("hello")`,
    );
    expect(printed).to.equal(`${await containers.run("m1", "id", "--user", USER)} none\n`);
    for (const name of containers.names)
      expect(await containers.run(name, "cat", file), name).to.equal("hello");
  });

  it("can mount the image of a software environment", async () => {
    for (const name of containers.names)
      expect(await containers.run(name, "sh", "-ec", MOUNT_IMAGE), name).to.equal("mounted");
  });
});
