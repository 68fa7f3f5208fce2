import { hash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { NAMESPACE, SLURM_CLUSTER_NAME, slurmKeysName } from "@cluster-os/api";
import type { Lab, Machine } from "@cluster-os/lab";
import { expect } from "chai";
import { kubectl, patch } from "../../support/cluster-os.ts";
import { reachHub } from "../../support/jupyter.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { serveSftp } from "./lan-sftp.ts";
import {
  DIRECTORY,
  EVIDENCE,
  EXPECTED_FILE,
  jobRecords,
  setUpBackups,
  submit,
  waitForAccounting,
  type Expected,
} from "./restore-evidence.ts";

const RESTORE = ["cluster-os", "backup", "restore"];

/** Kills the command once the restore has started, and prints the mount that its unit uses. */
const INTERRUPT = `log=$(mktemp); setsid ${RESTORE.join(" ")} --yes >$log 2>&1 & pid=$!
  while kill -0 $pid; do
    grep -s ' /srv/cluster-os .*nosymfollow' /proc/$(systemctl show --value --property=MainPID cluster-os-backup@restore)/mountinfo && break
    sleep 0.2
  done
  kill -KILL -- -$pid; wait; cat $log; rm $log`;

/** The second half of the restore scenario, on a new lab of any size with every feature and no users. It can be repeated. */
export function restoreFromNothing(lab: Lab): void {
  let saved: Expected | undefined;
  let machine: Machine;
  const expected = (): Expected => saved ?? expect.fail("the cluster was not restored");

  it("a new cluster is restored after a confirmation and an interruption, and keeps its keys", async () => {
    const values = JSON.parse(await readFile(EXPECTED_FILE, "utf8")) as Expected;
    machine = await lab.machine(1);
    await eventually(
      "the shared file system",
      () => machine.run(["test", "-d", "/srv/cluster-os/system"]),
      4 * MINUTE_MS,
    );
    const keys = await describeKeys();
    await using sftp = await serveSftp(lab, DIRECTORY);
    await setUpBackups(machine, sftp, values.recoveryPassword);
    const { stdout, stderr } = await machine.exec(RESTORE);
    expect(stderr, stdout + stderr).to.include("not confirmed");
    const interrupted = await machine.run(["bash", "-c", INTERRUPT]);
    expect(interrupted, interrupted).to.match(/The restore continues/);
    expect(interrupted, "the restore's mount").to.include("nosymfollow");
    const output = await machine.run([...RESTORE, "--yes"]);
    console.log(output.replace(/^/gm, "      "));
    saved = values;
    expect(output).to.include("Resume the restore");
    expect(await describeKeys()).to.equal(keys);
  });

  for (const [what, read] of Object.entries(EVIDENCE))
    it(`every node shows what the lost cluster had: ${what}`, async () => {
      const { name, evidence } = expected();
      for (const one of await lab.machines()) {
        const check = async (): Promise<void> => {
          const found = await read(one, name);
          expect(found, `found:\n${found}\nbacked up:\n${evidence[what]}\n`).to.equal(evidence[what]);
        };
        await eventually(`${what} on ${one.name}`, check, 2 * MINUTE_MS);
      }
    });

  it("a new job gets an unused ID and is recorded", async () => {
    const { name, lastJobId } = expected();
    await waitForAccounting();
    const id = await submit(machine, name, "exit 3");
    expect(id).to.be.above(lastJobId);
    await eventually(
      "its record",
      async () => expect(await jobRecords(machine, name)).to.include(`${id}|${name}|FAILED|3:0`),
      2 * MINUTE_MS,
    );
  });

  it("the user logs in to the hub with the old password", async () => {
    const { name, password } = expected();
    const { client, url } = await reachHub(lab, machine);
    const form = { path: "/hub/login?existing=1", fields: { username: name, password } };
    await eventually("a login", async () => {
      const { session, status } = await client.call("submitForm", { hub: url, user: name, ...form });
      expect(session !== undefined, `a session, after status ${status}`).to.equal(true);
    });
  });

  it("the next backup starts on schedule, and keeps the lost cluster's backups", async () => {
    await using _sftp = await serveSftp(lab, DIRECTORY);
    const countBackups = async (): Promise<number> =>
      (JSON.parse(await machine.run(["cluster-os", "backup", "list", "-o", "json"])) as unknown[]).length;
    const before = await countBackups();
    const schedule = new Date(Date.now() + MINUTE_MS).toISOString().slice(11, 16);
    await patch("clusterconfiguration", "cluster", { spec: { backup: { schedule } } });
    await eventually(
      "the backup in `status`",
      async () => expect(await machine.run(["cluster-os", "status"])).to.match(/^Backups: last on [^;]+$/m),
      8 * MINUTE_MS,
    );
    expect(await countBackups()).to.equal(before + 1);
  });
}

async function describeKeys(): Promise<string> {
  const slurm = await kubectl(
    "get",
    "secret",
    `--namespace=${NAMESPACE}`,
    slurmKeysName(SLURM_CLUSTER_NAME),
    "--output=jsonpath={.data}",
  );
  const identities = await kubectl(
    "get",
    "clusternodes,sharedfilesystems",
    "--output=jsonpath={..status.nodeID} {..status.fsid}",
  );
  return `${identities} ${hash("sha256", slurm)}`;
}
