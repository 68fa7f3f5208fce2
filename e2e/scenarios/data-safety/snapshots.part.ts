import { JUPYTER_PACKAGE_PATH, STORAGE_FLUSH_PROGRAM, STORAGE_MOUNT_POINT } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, must } from "../../support/cluster-os.ts";
import {
  mustFail,
  removeSnapshot,
  restoreScript,
  shareScript,
  TAKE_SNAPSHOT,
  type TakenSnapshot,
} from "../../support/file-snapshots.ts";
import { newPassword, reachHub } from "../../support/jupyter.ts";
import { runAs, ssh, uniqueName } from "../../support/users.ts";
import { apply, runningOn } from "../storage/pods.ts";

/** Starts a pod that runs as root, with a new claim of the same name at /data. */
async function startRootPod(name: string, machine: Machine): Promise<void> {
  const claim = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "20Mi" } } };
  await apply({ apiVersion: "v1", kind: "PersistentVolumeClaim", metadata: { name }, spec: claim });
  const { notebookImage: image } = JSON.parse(await machine.run(["cat", JUPYTER_PACKAGE_PATH])) as {
    readonly notebookImage: string;
  };
  const spec = {
    containers: [
      { name, image, command: ["sleep", "infinity"], volumeMounts: [{ name, mountPath: "/data" }] },
    ],
    securityContext: { runAsUser: 0 },
    terminationGracePeriodSeconds: 1,
    volumes: [{ name, persistentVolumeClaim: { claimName: name } }],
  };
  await apply({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec });
  await runningOn(name);
}

export function snapshots(lab: Lab): void {
  describe("snapshots and ACLs", () => {
    const name = uniqueName("snap");
    const project = `/shared/${name}-project`;
    const inPod = (script: string): Promise<string> => kubectl("exec", name, "--", "sh", "-c", script);
    let first: Machine, second: Machine, taken: TakenSnapshot;

    before("files are written, and a snapshot is taken", async () => {
      [first, second] = [await lab.machine(1), await lab.machine(2)];
      await ssh(
        lab,
        "ada",
        first,
        `${shareScript(project, "grace")}; echo thesis | tee ${name} /shared/${name}`,
      );
      await startRootPod(name, first);
      await inPod("echo state >/data/file");
      taken = JSON.parse(await second.run(TAKE_SNAPSHOT)) as TakenSnapshot;
    });

    after(async () => {
      await kubectl("delete", "--ignore-not-found", "--wait=false", `pod/${name}`, `pvc/${name}`);
      await first.run(["rm", "-rf", project, `/shared/${name}`, `/home/ada/${name}`]);
    });

    it("a new cluster has scheduled snapshots", async () => {
      expect(await must(["backup", "snapshot", "--list"]))
        .to.include("hourly-")
        .and.include("daily-")
        .and.include("weekly-");
    });

    it("a user restores files in her home and in /shared over SSH, and cannot change snapshots", async () => {
      for (const parent of ["/home/ada", "/shared"])
        expect(await ssh(lab, "ada", second, restoreScript(taken, parent, name)), parent).to.equal(
          "thesis\n",
        );
    });

    it("the same holds in a notebook pod", async () => {
      const { url, client } = await reachHub(lab, first);
      const { passwordLink } = JSON.parse(await must(["user", "link", "ada", "-o", "json"])) as {
        readonly passwordLink: string;
      };
      const ada = await client.redeemLink(url, "ada", passwordLink, newPassword());
      const script = ["/home/ada", "/shared"].map((parent) => restoreScript(taken, parent, name)).join("\n");
      try {
        await ada.start("pod");
        expect(
          await ada.runCell(`import subprocess; print(subprocess.getoutput(${JSON.stringify(script)}))`),
        ).to.include("thesis\nthesis");
      } finally {
        await ada.stop();
      }
    });

    it("the same holds for root in a pod with a volume", async () => {
      expect((await inPod(restoreScript(taken, "/data", "file"))).trim()).to.equal("state");
    });

    it("an ACL admits its user only, on another node and in the snapshot", async () => {
      const copy = `/shared/${taken.directory}/${name}-project/notes`;
      const script = `set -e; touch ${project}/new; cat ${copy}; ${mustFail(`ls /home/${taken.directory}/ada`)}`;
      const { exitCode, stdout, stderr } = await runAs(second, "grace", script);
      expect([exitCode, stdout], stderr).to.deep.equal([0, "notes\n"]);
      await second.run([
        "runuser",
        "-u",
        "nobody",
        "--",
        "sh",
        "-c",
        [`touch ${project}/other`, `cat ${copy}`].map(mustFail).join("\n"),
      ]);
    });

    it("root removes the snapshot with the command, but not through the mount", async () => {
      await first.run(["sh", "-c", mustFail(`rmdir ${STORAGE_MOUNT_POINT}/.snap/${taken.name}`)]);
      await first.run(removeSnapshot(taken));
      expect(await second.run(["ls", "/shared/.snap"])).not.to.include(taken.name);
    });

    it("the flush for a shutdown is armed, and succeeds", async () => {
      await first.run(["systemctl", "is-active", "cluster-os-storage-shutdown"]);
      await first.run([STORAGE_FLUSH_PROGRAM]);
    });
  });
}
