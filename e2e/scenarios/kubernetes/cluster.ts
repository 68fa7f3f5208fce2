import { API_LAN_PORT } from "@cluster-os/api";
import { expect } from "chai";
import type { LaptopKubectl } from "../../support/laptop-kubectl.ts";
import type { LabNode } from "../../support/machines.ts";
import { clusterNodes } from "../../support/nodes.ts";
import { eventually, MINUTE_MS } from "../../support/scenario.ts";
import { StorageCluster } from "../storage/cluster.ts";

export const PROBE_IMAGE = "registry.local/cluster-os/probe:1";

/** The address that a client's kubeconfig names. */
export async function apiAddressOf(client: LaptopKubectl): Promise<string> {
  return new URL(await client.run(["config", "view", "--minify", "-o=jsonpath={..server}"])).hostname;
}

export async function lanAddressOf({ machine }: LabNode): Promise<string> {
  return (await machine.lanAddress()) ?? expect.fail(`${machine.name} has no LAN address`);
}

/** The cluster that the parts share. Each part starts from a healthy cluster, and each test can run alone. */
export class KubernetesCluster extends StorageCluster {
  /** Also waits for three servers, because only servers offer the API to the LAN. */
  override async becomeHealthy(): Promise<void> {
    await super.becomeHealthy();
    const hasThreeServers = async (): Promise<void> => {
      const servers = (await clusterNodes()).filter(({ status }) => status?.roles?.includes("server"));
      expect(servers).to.have.length(3);
    };
    await eventually("three servers", hasThreeServers, 6 * MINUTE_MS);
  }

  /** The nodes that have this address. All nodes must be on. */
  async holdersOf(address: string): Promise<readonly LabNode[]> {
    const shown = await this.onAll("ip", "-4", "address", "show", "to", address);
    return this.nodes.filter((_, index) => shown[index]?.trim() !== "");
  }

  /** Waits until exactly one node has the address. Two can have it for a moment. */
  async soleHolderOf(address: string): Promise<LabNode> {
    let holders: readonly LabNode[] = [];
    await eventually(`one node has ${address}`, async () => {
      holders = await this.holdersOf(address);
      expect(holders.map(({ name }) => name)).to.have.length(1);
    });
    return holders[0] ?? expect.fail(`no node has ${address}`);
  }

  /** Waits until no node listens on the API's LAN port, and the laptop cannot connect to it. */
  async apiIsClosed(): Promise<void> {
    await eventually("the API's LAN port is closed", async () => {
      expect((await this.onAll("ss", "-Hltn", `sport = :${API_LAN_PORT}`)).join("")).to.equal("");
      for (const node of this.nodes) {
        const url = `https://${await lanAddressOf(node)}:${API_LAN_PORT}/version`;
        const { exitCode } = await this.lab.laptop().exec(["curl", "-sk", "-m2", url]);
        expect(exitCode, "curl's status for a refused connection or a timeout").to.be.oneOf([7, 28]);
      }
    });
  }

  onAll(...argv: readonly string[]): Promise<readonly string[]> {
    return Promise.all(this.machines.map((machine) => machine.run(argv)));
  }
}
