/** What 0.1.0 could not store: a group with its folder, a loan, a snapshot and a backup. */
import type { Machine } from "@cluster-os/lab";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { TAKE_SNAPSHOT, type TakenSnapshot } from "../../support/file-snapshots.ts";
import { newPassword } from "../../support/jupyter.ts";
import { createPod, loansOn, podPhase, waitForPod } from "../../support/pool.ts";
import { eventually, waitForValue } from "../../support/scenario.ts";
import { withController } from "../../support/slurm.ts";
import { uniqueName } from "../../support/users.ts";
import { shell } from "../data-safety/restore-evidence.ts";

/** Up to 128 MiB, pods need no loan. */
const LOAN_MIB = 300;
const DESCRIBE_FILE = "stat --format='%u:%g %a %s' data && sha256sum data";
const BACKUP = ["cluster-os", "backup"];

/** All commands are the nodes' own, so one version writes and, in a mixed cluster, both read. Every node must be a server. */
export class Project {
  readonly #member = uniqueName("lise");
  readonly #group = uniqueName("optics");
  readonly #folder = `/shared/${this.#group}`;
  readonly #stored = { file: "", snapshot: { name: "", directory: "" }, backup: "" };
  /** The loan of the pod on each node, as squeue shows it. */
  readonly #loans = new Map<LabNode, string>();

  /** Backups must be set up. Afterwards, the directory `results` exists only in the snapshot and the backup. */
  async create(nodes: readonly LabNode[]): Promise<void> {
    const { machine } = nodes[0] ?? expect.fail("the lab has no node");
    const [member, folder, stored] = [this.#member, this.#folder, this.#stored];
    await machine.run(["cluster-os", "user", "add", member, "--password-stdin"], {
      stdin: Buffer.from(newPassword()),
    });
    await machine.run(["cluster-os", "group", "add", this.#group, member, "--quota", "100Mi"]);
    await eventually("the project folder", () => shell(machine, member, `mkdir -p ${folder}/results`));
    stored.file = await shell(
      machine,
      member,
      `cd ${folder}/results && head -c 1M /dev/urandom >data && sync data . && ${DESCRIBE_FILE}`,
    );

    const securityContext = { runAsUser: Number(await machine.run(["id", "--user", member])) };
    for (const node of nodes) await createPod(this.#podOn(node), node, LOAN_MIB, { securityContext });
    for (const node of nodes) {
      await waitForPod(this.#podOn(node));
      this.#loans.set(node, await waitForValue(`a loan on ${node.name}`, () => this.#grantedLoan(node)));
    }

    stored.snapshot = JSON.parse(await machine.run(TAKE_SNAPSHOT)) as TakenSnapshot;
    await machine.run([...BACKUP, "now"]);
    const backups = JSON.parse(await machine.run([...BACKUP, "list", "-o", "json"])) as { id: string }[];
    stored.backup = backups.at(-1)?.id ?? expect.fail("there is no backup");
    await shell(machine, member, `rm -r ${folder}/results`);
  }

  async expectGroup(): Promise<void> {
    const [member, group] = [this.#member, this.#group];
    const associations = [
      "sacctmgr",
      "--noheader",
      "--parsable2",
      "show",
      "associations",
      "format=account,user",
    ];
    for (const { machine } of this.#nodes()) {
      const file = `${this.#folder}/${uniqueName("new")}`;
      expect(await shell(machine, member, `touch ${file} && stat --format=%G:%a ${file}`)).to.equal(
        `${group}:660`,
      );
      expect(await machine.run(["cluster-os", "group", "list"])).to.match(new RegExp(`${group}.*100Mi`));
      await eventually("the group's account", async () =>
        expect((await machine.run(associations)).split("\n")).to.include(`${group}|${member}`),
      );
    }
  }

  /** Each pod still runs on the same SLURM job. */
  async expectLoans(): Promise<void> {
    for (const node of this.#nodes()) {
      expect(await podPhase(this.#podOn(node))).to.equal("Running");
      expect(await withController(() => this.#grantedLoan(node))).to.equal(this.#loans.get(node));
    }
  }

  async expectSnapshot(): Promise<void> {
    const { name, directory } = this.#stored.snapshot;
    for (const { machine } of this.#nodes()) {
      expect(await machine.run([...BACKUP, "snapshot", "--list"])).to.include(name);
      await this.#expectFile(machine, `/shared/${directory}/${this.#group}/results`);
    }
  }

  /** Each node restores the deleted directory, and reads the backup's objects to plan a restore of everything. */
  async expectBackup(): Promise<void> {
    const restore = [...BACKUP, "restore", "--from", this.#stored.backup];
    for (const { machine } of this.#nodes()) {
      const copy = `${this.#folder}/${uniqueName("restored")}`;
      await machine.run([...restore, `${this.#folder}/results`, "--to", copy]);
      await this.#expectFile(machine, copy);
      const { stdout, stderr } = await machine.exec([...restore, "--ignore-space"]);
      expect(stdout + stderr).to.match(/\d+ users, [^]*not confirmed/);
      expect(await machine.run([...BACKUP, "status", "-o", "json"])).to.include("lastSuccess");
    }
  }

  #nodes(): readonly LabNode[] {
    expect(this.#stored.backup, "the project's backup").not.to.equal("");
    return [...this.#loans.keys()];
  }

  #podOn({ machine }: LabNode): string {
    return `${this.#member}-${machine.name}`;
  }

  /** A loan without a CPU runs briefly and is then suspended, so the result leaves out the state. */
  async #grantedLoan(node: LabNode): Promise<string | undefined> {
    const pattern = new RegExp(`^(?:RUNNING|SUSPENDED) (.* pod default/${this.#podOn(node)})$`, "m");
    return pattern.exec(await loansOn(node, "%T %i %u %m %k"))?.[1];
  }

  async #expectFile(machine: Machine, directory: string): Promise<void> {
    const found = await shell(machine, this.#member, `cd ${directory} && ${DESCRIBE_FILE}`);
    expect(found, `${directory} on ${machine.name}`).to.equal(this.#stored.file);
  }
}
