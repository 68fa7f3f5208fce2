import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { STORAGE_MOUNT_POINT } from "@cluster-os/api";
import type { LabNode } from "@cluster-os/lab-cluster";
import { expect } from "chai";
import { NAMESPACE_FLAG } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { ServerCluster } from "./servers.ts";

export type Fault = "frozen" | "stalled-disk" | "thrashing";

const HUB = ["--full", "^[^ ]*python[^ ]* -m cluster_os_hub$"];
const MARIADB = ["--exact", "mariadbd"];

/** The running hub locks its file, so this checks a copy. */
const CHECK_SQLITE = `
import shutil, sqlite3
shutil.copy("${STORAGE_MOUNT_POINT}/system/jupyterhub/jupyterhub.sqlite", "/run/hub-copy.sqlite")
db = sqlite3.connect("file:/run/hub-copy.sqlite?immutable=1", uri=True)
for row in [*db.execute("PRAGMA integrity_check"), *db.execute("SELECT note FROM api_tokens")]: print(row[0])
`;

/** While a node is half-dead, use only commands on the others: kubectl and `nodeWith` would wait for it. */
export class HalfDeadCluster extends ServerCluster {
  /** Moves the hub to the node of slurmctld and the accounting database, and returns that node. */
  async gatherDatabases(): Promise<LabNode> {
    const node = await this.waitForValue("MariaDB", () => this.nodeWith(...MARIADB), 4 * MINUTE_MS);
    const hasHub = async (): Promise<boolean> => (await this.nodeWith(...HUB))?.name === node.name;
    if (await hasHub()) return node;
    const others = this.nodes.map(({ name }) => name).filter((name) => name !== node.name);
    await this.kubectl("taint", "--overwrite", "node", ...others, "half-dead:NoSchedule");
    try {
      await this.kubectl("delete", "pod", NAMESPACE_FLAG, "--selector=component=hub", "--wait=false");
      await this.timed("the hub is beside the accounting database", hasHub, 4 * MINUTE_MS);
    } finally {
      await this.kubectl("taint", "node", ...others, "half-dead-");
    }
    return node;
  }

  async runsHub({ machine }: LabNode): Promise<boolean> {
    return (await machine.exec(["pgrep", ...HUB])).exitCode === 0;
  }

  async runsMariaDb({ machine }: LabNode): Promise<boolean> {
    return (await machine.exec(["pgrep", ...MARIADB])).exitCode === 0;
  }

  /** The fault starts three seconds later, and ends after half an hour at the latest. */
  async startFault({ machine }: LabNode, fault: Fault): Promise<void> {
    const program = await readFile(join(import.meta.dirname, "half-dead.py"), "utf8");
    await machine.run(["python3", "-c", program, fault, "1800"]);
  }

  async wake(victim: LabNode, from: LabNode): Promise<void> {
    const pattern = Buffer.from("wake up.").toString("hex");
    await from.machine.exec(["ping", "-c", "3", "-w", "10", "-p", pattern, victim.meshAddress]);
    const check = async (): Promise<void> => {
      const signal = AbortSignal.timeout(MINUTE_MS);
      expect(await victim.machine.run(["cat", "/run/half-dead.log"], { signal })).to.equal("awake\n");
    };
    await this.eventually(`${victim.machine.name} is awake`, check, 3 * MINUTE_MS);
  }

  async expectIntactHub({ machine }: LabNode, tokenNote: string): Promise<void> {
    const [integrity, ...notes] = (await machine.run(["python3", "-c", CHECK_SQLITE])).split("\n");
    expect(integrity).to.equal("ok");
    expect(notes).to.include(tokenNote);
  }

  async expectIntactAccounting(): Promise<void> {
    const { machine } = (await this.nodeWith(...MARIADB)) ?? expect.fail("MariaDB does not run");
    const sql = async (statement: string): Promise<string[]> => {
      const output = await machine.run([
        ...["setpriv", "--reuid=slurm", "--regid=slurm", "--clear-groups", "mariadb", "--no-defaults"],
        ...["--socket=/run/cluster-os-slurm-database/socket", "--user=slurm", "--skip-ssl", "--batch"],
        ...["--skip-column-names", "--database=slurm_acct_db", `--execute=${statement}`],
      ]);
      return output.trim().split("\n");
    };
    const tables = (await sql("SHOW TABLES")).map((name) => `\`${name}\``);
    const results = await sql(`CHECK TABLE ${tables.join(", ")}`);
    expect(results).to.have.length.of.at.least(tables.length);
    expect(results.filter((line) => !line.endsWith("\tOK"))).to.deep.equal([]);
  }
}
