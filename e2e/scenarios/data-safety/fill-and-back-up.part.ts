import { mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Lab, Machine } from "@cluster-os/lab";
import { ociFiles, tarOf, testImage } from "@cluster-os/tools/image-archive";
import { expect } from "chai";
import { must } from "../../support/cluster-os.ts";
import { waitForVersion } from "../../support/environments.ts";
import { newPassword } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import { writeChannel } from "../environments/channel.ts";
import { applyEnvironment } from "../environments/tiny-environment.ts";
import { apply, PROBE, probe } from "../storage/pods.ts";
import { serveSftp } from "./lan-sftp.ts";
import {
  DIRECTORY,
  EVIDENCE,
  EXPECTED_FILE,
  jobRecords,
  setUpBackups,
  shell,
  submit,
  waitForAccounting,
  type Expected,
} from "./restore-evidence.ts";

/** The first half of the restore scenario. It leaves its data in the lab, which is destroyed next. */
export function fillAndBackUp(lab: Lab): void {
  const [name, password] = [uniqueName("hedy"), newPassword()];
  const evidence: Record<string, string> = {};
  let machine: Machine;
  let lastJobId = 0;

  it("a user creates files, a volume, an environment, an image and finished jobs", async () => {
    machine = await lab.machine(1);
    await rm(DIRECTORY, { recursive: true, force: true });
    await mkdir(join(DIRECTORY, "channel"), { recursive: true });
    await requestResources(lab, name);
    await must(["user", "add", name, "--home-quota", "200Mi", "--password-stdin"], { input: password });
    for (const one of await lab.machines())
      await eventually(`the home on ${one.name}`, () => shell(one, name, `test -O /home/${name}`));
    await shell(
      machine,
      name,
      `set -e; echo notes >/shared/${name}; mkdir -p 'project/raw data'; cd project; head -c 4M /dev/urandom >data; chmod 640 data
      ln data 'raw data/same'; ln -s data link; setfacl -m u:ada:r data; setfacl -dm u:grace:rx 'raw data'; sync data /shared/${name}`,
    );
    await waitForAccounting();
    for (const script of ["true", "exit 7"]) lastJobId = await submit(machine, name, script);
    await eventually(
      "a file in the volume",
      () => probe(`${name}-0`, "write", "/data/text", newPassword()),
      3 * MINUTE_MS,
    );
    await waitForVersion(name, 4 * MINUTE_MS);
    await eventually(
      "the jobs' records",
      async () => expect(await jobRecords(machine, name)).to.match(/COMPLETED.*\n.*FAILED\|7:0/),
      2 * MINUTE_MS,
    );
    for (const [what, read] of Object.entries(EVIDENCE))
      await eventually(what, async () =>
        expect((evidence[what] = await read(machine, name))).to.not.equal(""),
      );
  });

  it("the cluster is backed up to an SFTP server on the LAN", async () => {
    expect(evidence, "the data to back up").to.have.keys(Object.keys(EVIDENCE));
    await using sftp = await serveSftp(lab, DIRECTORY);
    const recoveryPassword = await setUpBackups(machine, sftp);
    await machine.run(["cluster-os", "backup", "now"]);
    const expected: Expected = { name, password, recoveryPassword, lastJobId, evidence };
    await writeFile(EXPECTED_FILE, JSON.stringify(expected, null, 2), { mode: 0o600 });
  });

  it("a deleted directory returns into a home with a quota", async () => {
    await using _sftp = await serveSftp(lab, DIRECTORY);
    await shell(machine, name, "rm -r project");
    await machine.run(["cluster-os", "backup", "restore", `/home/${name}/project`]);
    expect(await EVIDENCE.files(machine, name)).to.equal(evidence["files"]);
  });
}

async function requestResources(lab: Lab, name: string): Promise<void> {
  await writeChannel(join(DIRECTORY, "channel"), name, { version: 1 });
  const channel = await lab.router().serve(name, join(DIRECTORY, "channel"));
  await applyEnvironment(
    name,
    `channels:\n  - ${channel}/\n  - nodefaults\ndependencies:\n  - greeter 1.*\n`,
  );
  await apply({ apiVersion: "v1", kind: "Secret", metadata: { name }, stringData: { token: newPassword() } });
  const labels = { app: name };
  const containers = [{ ...PROBE, volumeMounts: [{ name: "data", mountPath: "/data" }] }];
  const claim = { accessModes: ["ReadWriteMany"], resources: { requests: { storage: "20Mi" } } };
  const spec = {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
    volumeClaimTemplates: [{ metadata: { name: "data" }, spec: claim }],
  };
  await apply({ apiVersion: "apps/v1", kind: "StatefulSet", metadata: { name }, spec });
  const archive = join(DIRECTORY, "image.tar");
  await writeFile(archive, await tarOf(ociFiles(await testImage({ name }), `${name}:1`)));
  await must(["image", "import", archive]);
}
