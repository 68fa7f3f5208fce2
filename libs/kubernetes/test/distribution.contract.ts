import { expect } from "chai";
import type { Distribution, KubernetesStatus, NodePlacement } from "../src/index.ts";

/** The nodes on which a distribution is tested. */
export interface DistributionFixture {
  /** Returns the distribution of the node with this index, 1 or more. */
  node(index: number): Distribution;
  placement(index: number, servers: readonly number[]): NodePlacement;
  /** Powers the node off permanently. */
  kill(index: number): Promise<void>;
}

/** Defines the contract tests that every distribution must pass. */
export function describeDistribution(name: string, open: () => Promise<DistributionFixture>): void {
  describe(`${name} as a distribution`, () => {
    const { signal } = new AbortController();
    let fixture: DistributionFixture;
    beforeEach(async () => void (fixture = await open()));

    const status = (index: number): Promise<KubernetesStatus> => fixture.node(index).status(signal);
    const voters = async (index: number): Promise<readonly string[]> =>
      (await status(index)).etcdMembers.filter(({ isLearner }) => !isLearner).map((member) => member.name);
    const nodeNames = (...indexes: readonly number[]): readonly string[] =>
      indexes.map((index) => fixture.placement(index, []).nodeName);

    async function join(index: number, role: "server" | "worker", servers: readonly number[]): Promise<void> {
      const credentials = await fixture.node(servers[0] as number).credentials(role, signal);
      const request = { ...fixture.placement(index, servers), credentials };
      if (role === "server") await fixture.node(index).joinServer(request, signal);
      else await fixture.node(index).joinWorker(request, signal);
    }

    async function threeServers(): Promise<void> {
      await fixture.node(1).initServer(fixture.placement(1, []), signal);
      await join(2, "server", [1]);
      await join(3, "server", [1, 2]);
      for (const index of [1, 2, 3])
        await fixture.node(index).setServers(fixture.placement(index, [1, 2, 3]));
    }

    it("has no role at first", async () => {
      expect(await status(1)).to.include({ kind: "none", kubeletActive: false, apiReady: false });
    });

    it("sets up three servers, all of them voters", async () => {
      await threeServers();
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3));
      for (const index of [1, 2, 3])
        expect(await status(index)).to.include({ kind: "server", apiReady: true });
    });

    it("gives a worker no server credentials", async () => {
      await threeServers();
      const credentials = await fixture.node(2).credentials("worker", signal);
      expect(credentials).to.have.all.keys("distribution", "role", "token", "caCertificate");
      await join(4, "worker", [1, 2, 3]);
      expect(await status(4)).to.include({ kind: "worker", kubeletActive: true, apiReady: true });
      expect(await voters(1)).to.have.length(3);
    });

    it("issues a new worker token for every join", async () => {
      await fixture.node(1).initServer(fixture.placement(1, []), signal);
      const first = await fixture.node(1).credentials("worker", signal);
      const second = await fixture.node(1).credentials("worker", signal);
      expect(second).to.not.deep.equal(first);
      expect({ ...second, token: "" }).to.deep.equal({ ...first, token: "" });
    });

    it("rejects credentials of another distribution, and explains the fix", async () => {
      await threeServers();
      const credentials = await fixture.node(1).credentials("worker", signal);
      const other = credentials.distribution === "k3s" ? "kubeadm" : "k3s";
      const request = { ...fixture.placement(4, [1]), credentials: { ...credentials, distribution: other } };
      const failure = await fixture
        .node(4)
        .joinWorker(request as typeof request & { credentials: typeof credentials }, signal)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(Error).with.property("message").that.includes(`kubernetes: ${other}`);
    });

    it("rejects a server join with worker credentials", async () => {
      await threeServers();
      const credentials = await fixture.node(1).credentials("worker", signal);
      const request = { ...fixture.placement(4, [1, 2, 3]), credentials };
      const failure = await fixture
        .node(4)
        .joinServer(request, signal)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(Error).with.property("name", "KubernetesError");
    });

    it("promotes a worker and demotes it again", async () => {
      await threeServers();
      await join(4, "worker", [1, 2, 3]);
      const credentials = await fixture.node(1).credentials("server", signal);
      await fixture.node(4).promote({ ...fixture.placement(4, [1, 2, 3]), credentials }, signal);
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3, 4));
      await fixture.node(4).demote(signal);
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3));
      expect(await status(4)).to.include({ kind: "worker", kubeletActive: true, apiReady: true });
    });

    it("demotes the leader, but not the last server", async () => {
      await fixture.node(1).initServer(fixture.placement(1, []), signal);
      const failure = await fixture
        .node(1)
        .demote(signal)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(Error).with.property("message").that.includes("no other server");
      await join(2, "server", [1]);
      await fixture.node(1).setServers(fixture.placement(1, [1, 2]));
      await fixture.node(1).demote(signal);
      expect(await voters(2)).to.have.members(nodeNames(2));
      expect((await status(2)).leader).to.equal(nodeNames(2)[0]);
    });

    it("replaces a permanently failed server", async () => {
      await threeServers();
      await fixture.kill(3);
      for (const index of [1, 2]) await fixture.node(index).setServers(fixture.placement(index, [1, 2]));
      const name3 = nodeNames(3)[0] as string;
      await fixture.node(1).removeMember(name3, signal);
      await fixture.node(1).removeMember(name3, signal);
      await join(4, "server", [1, 2]);
      expect(await voters(2)).to.have.members(nodeNames(1, 2, 4));
    });

    it("removes a failed server, unless it has come back since the decision", async () => {
      await threeServers();
      const [name3 = ""] = nodeNames(3);
      const failedMember = async () => {
        const { etcdMembers } = await status(1);
        return { nodeName: name3, memberId: etcdMembers.find(({ name }) => name === name3)?.id ?? "" };
      };
      const decided = await failedMember();
      expect(await fixture.node(1).bury(decided, signal), "it responds").to.equal(false);
      await fixture.node(2).removeMember(name3, signal);
      await fixture.node(3).reset(signal);
      await join(3, "server", [1, 2]);
      expect(await fixture.node(1).bury(decided, signal), "it joined again").to.equal(false);
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3));
      const again = await failedMember();
      await fixture.kill(3);
      expect(await fixture.node(1).bury(again, signal), "it has failed").to.equal(true);
      expect(await fixture.node(1).bury(again, signal), "it is already removed").to.equal(false);
      expect(await voters(1)).to.have.members(nodeNames(1, 2));
    });

    it("removes a voter and keeps its Node", async () => {
      await threeServers();
      await join(4, "worker", [1, 2, 3]);
      const credentials = await fixture.node(1).credentials("server", signal);
      await fixture.node(4).promote({ ...fixture.placement(4, [1, 2, 3]), credentials }, signal);
      const name4 = nodeNames(4)[0] as string;
      await fixture.node(1).removeVoter(name4, signal);
      await fixture.node(1).removeVoter(name4, signal);
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3));
    });

    it("archives a removed server's state, and can promote it again", async () => {
      await threeServers();
      await fixture.node(1).removeVoter(nodeNames(3)[0] as string, signal);
      await fixture.node(3).setAside(signal);
      await fixture.node(3).setAside(signal);
      const { kind } = await status(3);
      expect(kind).to.be.oneOf(["worker", "none"]);
      expect(await voters(1)).to.have.members(nodeNames(1, 2));
      const credentials = await fixture.node(1).credentials("server", signal);
      const request = { ...fixture.placement(3, [1, 2]), credentials };
      if (kind === "worker") await fixture.node(3).promote(request, signal);
      else await fixture.node(3).joinServer(request, signal);
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3));
    });

    it("withdraws its etcd member before a reset", async () => {
      await threeServers();
      const { servers } = fixture.placement(3, [1, 2, 3]);
      await fixture.node(3).withdraw(servers, signal);
      await fixture.node(3).withdraw(servers, signal);
      await fixture.node(3).reset(signal);
      expect(await voters(1)).to.have.members(nodeNames(1, 2));
    });

    it("does not withdraw while no other voter responds", async () => {
      await threeServers();
      await fixture.kill(1);
      await fixture.kill(2);
      const failure = await fixture
        .node(3)
        .withdraw(fixture.placement(3, [1, 2, 3]).servers, signal)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(Error).with.property("message").that.includes("its data is kept");
      expect(await voters(3)).to.include(nodeNames(3)[0]);
    });

    it("does not withdraw while the others would have no quorum without it", async () => {
      await threeServers();
      await fixture.kill(1);
      const failure = await fixture
        .node(3)
        .withdraw(fixture.placement(3, [1, 2, 3]).servers, signal)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(Error).with.property("message").that.includes("no quorum without it");
      expect(await voters(2)).to.have.members(nodeNames(1, 2, 3));
    });

    it("does nothing on withdraw if the node is not an etcd member", async () => {
      const { servers } = fixture.placement(4, [1, 2, 3]);
      await fixture.node(4).withdraw(servers, signal);
      await threeServers();
      await join(4, "worker", [1, 2, 3]);
      await fixture.node(4).withdraw(servers, signal);
      expect(await voters(1)).to.have.members(nodeNames(1, 2, 3));
    });

    it("can be initialized again after a reset", async () => {
      await fixture.node(1).initServer(fixture.placement(1, []), signal);
      await fixture.node(1).reset(signal);
      expect(await status(1)).to.include({ kind: "none", kubeletActive: false });
      await fixture.node(1).reset(signal);
      await fixture.node(1).initServer(fixture.placement(1, []), signal);
      expect(await status(1)).to.include({ kind: "server", apiReady: true });
    });

    it("resumes its existing role, and fails without one", async () => {
      const failure = await fixture
        .node(1)
        .resume(fixture.placement(1, []), signal)
        .catch((error: unknown) => error);
      expect(failure).to.be.instanceOf(Error).with.property("message").that.includes("nothing to resume");
      await fixture.node(1).initServer(fixture.placement(1, []), signal);
      await fixture.node(1).resume(fixture.placement(1, [1]), signal);
      expect(await status(1)).to.include({ kind: "server", kubeletActive: true });
    });
  });
}
