import {
  encodeSecretJson,
  slurmConfigObject,
  storedAccountList,
  USER_ACCOUNTS_KEY,
  type AccountList,
  type ListedAccount,
  type SlurmClusterObject,
} from "@cluster-os/api";
import type { KubeObject, Secret } from "@cluster-os/kube";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import type { Account } from "../../src/roles/accounts/plan.ts";
import { AccountsRole } from "../../src/roles/accounts/role.ts";
import { SlurmMembership } from "../../src/roles/accounts/slurm-membership.ts";
import { applied, HASH } from "./support.ts";
import { NEVER } from "../triggers.ts";

const ada = { name: "ada", uid: 10_000, revision: 1 };
const bob = { name: "bob", uid: 2000 };
const listedBob = { ...bob, isFromSlurmCluster: true, revision: 1 };

class TestNode {
  accounts: readonly Account[] = [];
  saved: AccountList | undefined;
  homeRuns = 0;
  /** The first run of the homes unit that finds files. */
  filesFromRun = Infinity;
  /** User names, "save" and "homes". */
  readonly failing = new Set<string>();
  readonly secret = {
    changed: NEVER,
    hasSynced: false,
    isDenied: true,
    value: undefined as Secret | undefined,
  };
  readonly slurmCluster = {
    changed: NEVER,
    hasSynced: true,
    isDenied: false,
    value: undefined as SlurmClusterObject | undefined,
  };
  readonly config = {
    changed: NEVER,
    hasSynced: false,
    isDenied: false,
    value: undefined as KubeObject | undefined,
  };
  #now = 0;
  readonly role = new AccountsRole({
    secret: this.secret,
    slurmCluster: this.slurmCluster,
    membership: new SlurmMembership({
      watchConfig: () => this.config,
      nodeName: () => Promise.resolve("self"),
    }),
    clock: { now: () => this.#now, wallTime: () => this.#now },
    logger: silentLogger,
    host: {
      changed: NEVER,
      observe: () => Promise.resolve({ accounts: this.accounts, groups: [] }),
      execute: (action) =>
        this.#unlessFailing(action.name, () => void (this.accounts = applied(this.accounts, action))),
      changeGroup: (action) => this.#unlessFailing(action.name, () => undefined),
      writeRootKeys: () => Promise.resolve(),
      createHomes: () => this.#unlessFailing("homes", () => ++this.homeRuns > 0),
      hasLocalFiles: () => Promise.resolve(this.homeRuns >= this.filesFromRun),
      loadList: () => Promise.resolve(this.saved),
      saveList: (list) => this.#unlessFailing("save", () => void (this.saved = list)),
    },
  });

  publish(accounts: readonly ListedAccount[], version = 1): void {
    const data = { [USER_ACCOUNTS_KEY]: encodeSecretJson({ version, revision: 7, accounts }) };
    Object.assign(this.secret, { hasSynced: true, isDenied: false, value: { metadata: {}, data } });
  }

  declare(users: unknown, nodeLabels?: object): void {
    Object.assign(this.slurmCluster, { value: { metadata: {}, spec: { users, nodeLabels } } });
  }

  /** Publishes a SLURM configuration with one node. */
  configure(name: string): void {
    const nodes = { [name]: { cpus: 1, memoryMib: 1, features: [] } };
    const value = slurmConfigObject("default", { hash: "", files: {}, nodes });
    Object.assign(this.config, { hasSynced: true, value });
  }

  /** Runs a pass, and returns the accounts that can log in. */
  async pass(): Promise<readonly string[]> {
    this.#now += 10_000;
    await this.role.reconcile(new AbortController().signal);
    return this.accounts.filter(({ isLocked }) => !isLocked).map(({ name }) => name);
  }

  #unlessFailing<T>(what: string, operation: () => T): Promise<T> {
    return this.failing.has(what) ? Promise.reject(new Error("no space left")) : Promise.resolve(operation());
  }
}

describe("accounts: role", () => {
  let node: TestNode;
  beforeEach(() => void (node = new TestNode()));

  it("applies names with a dot, and reports that it has read them", async () => {
    const list = storedAccountList({ version: 1, revision: 7, accounts: [{ ...ada, name: "ada.lovelace" }] });
    Object.assign(node.secret, { value: { data: { [USER_ACCOUNTS_KEY]: encodeSecretJson(list) } } });
    expect(await node.pass()).to.deep.equal(["ada.lovelace"]);
    expect(node.role.status()?.accounts).to.include({ hasDottedNames: true });
  });

  it("changes nothing and blocks jobs until the API has responded", async () => {
    node.declare([bob]);
    node.secret.isDenied = false;
    expect(await node.pass()).to.deep.equal([]);
    expect(node.role.isReadyForJobs()).to.equal(false);
    expect(node.role.status()).to.equal(undefined);
  });

  it("follows spec.users alone while the Secret is forbidden", async () => {
    node.declare([bob]);
    expect(await node.pass()).to.deep.equal(["bob"]);
    expect(node.role.isReadyForJobs()).to.equal(true);
    node.declare(undefined);
    expect(await node.pass()).to.deep.equal([]);
    expect(node.role.status()).to.deep.equal({ accounts: { retained: [bob] } });
  });

  it("works without a SlurmCluster", async () => {
    node.publish([ada]);
    expect(await node.pass()).to.deep.equal(["ada"]);
    expect(node.role.status()).to.deep.equal({ accounts: { observedRevision: 7 } });
    node.publish([]);
    expect(await node.pass()).to.deep.equal([]);
  });

  it("applies edits of spec.users before the operator does, and keeps what the ClusterUser adds", async () => {
    node.publish([{ ...listedBob, admin: true, passwordHash: HASH }]);
    node.declare([{ ...bob, fullName: "Bob" }]);
    await node.pass();
    expect(node.accounts[0]).to.include({ fullName: "Bob", isAdmin: true, passwordHash: HASH });
    node.declare([]);
    expect(await node.pass()).to.deep.equal([]);
  });

  describe("with nodeLabels", () => {
    const nodeLabels = { use: "batch" };
    beforeEach(() => {
      node.publish([ada, listedBob]);
      node.declare([bob], nodeLabels);
    });

    it("locks only the SlurmCluster's users while the node is left out", async () => {
      node.configure("self");
      expect(await node.pass()).to.deep.equal(["ada", "bob"]);
      node.configure("other");
      expect(await node.pass()).to.deep.equal(["ada"]);
      node.declare("unreadable", nodeLabels);
      expect(await node.pass()).to.deep.equal(["ada"]);
      node.declare([bob]);
      expect(await node.pass()).to.deep.equal(["ada", "bob"]);
    });

    it("keeps an administrator's account open", async () => {
      node.publish([{ ...listedBob, admin: true }]);
      node.configure("other");
      expect(await node.pass()).to.deep.equal(["bob"]);
    });

    it("waits for the configuration, and changes nothing when it is lost", async () => {
      expect(await node.pass()).to.deep.equal([]);
      node.configure("self");
      expect(await node.pass()).to.deep.equal(["ada", "bob"]);
      node.config.value = undefined;
      expect(await node.pass()).to.deep.equal(["ada", "bob"]);
    });
  });

  it("does not let spec.users take a ClusterUser's name or UID", async () => {
    node.publish([ada]);
    node.declare([
      { name: "ada", uid: 2000 },
      { name: "eve", uid: ada.uid },
    ]);
    expect(await node.pass()).to.deep.equal(["ada"]);
    expect(node.accounts[0]?.uid).to.equal(ada.uid);
  });

  const losses: Record<string, () => unknown> = {
    "the Secret is deleted": () => (node.secret.value = undefined),
    "the Secret has a newer version": () => node.publish([], 2),
    "the SlurmCluster is deleted": () => (node.slurmCluster.value = undefined),
    "spec.users is unreadable": () => node.declare("bob"),
    "both are deleted": () => (node.secret.value = node.slurmCluster.value = undefined),
  };
  for (const [name, lose] of Object.entries(losses)) {
    it(`neither locks nor unlocks an account when ${name}`, async () => {
      const eve = { name: "eve", uid: 2001 };
      node.publish([ada, listedBob, { ...listedBob, ...eve, disabled: true }]);
      node.declare([bob, eve]);
      expect(await node.pass()).to.deep.equal(["ada", "bob"]);
      lose();
      expect(await node.pass()).to.deep.equal(["ada", "bob"]);
    });
  }

  it("checks for local files often until it finds some, and reports them", async () => {
    node.publish([ada]);
    node.filesFromRun = 2;
    await node.pass();
    expect(node.role.status()?.accounts).not.to.have.property("hasLocalFiles");
    for (let pass = 0; pass < 10; pass += 1) await node.pass();
    expect(node.role.status()?.accounts).to.include({ hasLocalFiles: true });
    expect(node.homeRuns).to.equal(2);
  });

  it("returns a short period only while work is left or the homes are empty", async () => {
    const period = () => node.role.reconcile(new AbortController().signal);
    node.publish([]);
    expect(await period()).to.equal(undefined);
    node.publish([ada]);
    node.failing.add("ada");
    expect(await period()).to.equal(10_000);
    node.failing.clear();
    expect(await period()).to.equal(20_000);
  });

  it("reports failures, applies the rest, and retries", async () => {
    node.publish([ada, listedBob]);
    for (const what of ["ada", "save", "homes"]) node.failing.add(what);
    expect(await node.pass()).to.deep.equal(["bob"]);
    const { problems, message } = node.role.status()?.accounts ?? {};
    expect(problems?.map(({ user }) => user)).to.deep.equal(["ada"]);
    expect(message).to.match(/cannot save.*cannot create home directories/);
    node.failing.clear();
    expect(await node.pass()).to.deep.equal(["bob", "ada"]);
    expect(node.role.status()).to.deep.equal({ accounts: { observedRevision: 7 } });
    await node.pass();
    expect(node.homeRuns).to.equal(1);
  });
});
