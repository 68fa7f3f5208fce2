import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { admissionPolicyObjects, baseObjects, formatUidLedger, parseUidLedger } from "@cluster-os/api";
import type { AnyObject, KubeClient } from "@cluster-os/kube";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { parse } from "yaml";
import type { Choice } from "../src/restore/choose.ts";
import { restoreCluster } from "../src/drivers/restore/cluster.ts";
import { objectsToRestore } from "../src/restore/plan-objects.ts";
import type { Session } from "../src/drivers/restore/session.ts";
import { planUids } from "../src/restore/uids.ts";
import { exportState } from "../src/drivers/state/export.ts";
import { parseState, titleOf } from "../src/state/format.ts";
import { strictClient } from "./client.ts";
import { failureOf, RestoreSite } from "./restore-fixtures.ts";

const OURS = "cluster-os.dev/v1alpha1";
const digest = (digit: string): string => `sha256:${digit.repeat(64)}`;
const inOwnNamespace = (kind: string, name: string, fields: object): AnyObject => ({
  apiVersion: "v1",
  kind,
  metadata: { name, namespace: "cluster-os" },
  ...fields,
});
const configuration = (spec: object): AnyObject => ({
  apiVersion: OURS,
  kind: "ClusterConfiguration",
  metadata: { name: "cluster" },
  spec,
});

async function kubectl(api: ApiServer, line: string, input?: unknown): Promise<string> {
  const result = await api.kubectl(line.split(" "), { input });
  requireKubectlSuccess(result);
  return result.stdout;
}

async function fill(api: ApiServer, items: readonly AnyObject[]): Promise<KubeClient> {
  const list = (some: readonly object[]): object => ({ apiVersion: "v1", kind: "List", items: some });
  await kubectl(api, "create --validate=false -f -", list(baseObjects()));
  await kubectl(api, "wait crd --all --for=condition=Established");
  await kubectl(api, "create --validate=false -f -", list(items));
  await kubectl(
    api,
    "apply --validate=false --server-side --force-conflicts --subresource=status -f -",
    list(items.filter((one) => "status" in one)),
  );
  return strictClient(api.kubeconfig);
}

describe("the plan of a restore", () => {
  for (const [saved, live, expected] of [
    ["a:10000 b:10001", "", ""],
    ["a:10000 b:10001", "a:10000", ""],
    ["a:10000 b:10001", "c:10000", "a:10002"],
    ["a:10000 b:10001", "b:10000 a:10001", "a:10001 b:10000"],
    ["a:2000 a:2001 b:2000", "a:2000 a:2001 b:2000", ""],
    ["a:2000 a:2001", "", "a:2001"],
  ] as const)
    it(`fits the UIDs ${saved} into [${live}], and does the same on a second run`, () => {
      const [old = [], present = []] = [saved, live].map((text) =>
        parseUidLedger(text.replaceAll(" ", "\n")),
      );
      const { changes, added } = planUids(old, present);
      expect(changes.map(({ name, to }) => `${name}:${to}`).join(" ")).to.equal(expected);
      expect(planUids(old, [...added, ...present]), formatUidLedger(added)).to.deep.equal({
        changes,
        added: [],
      });
    });

  it("leaves out the cluster's keys and policies, even if a backup holds them", () => {
    const names = ["join-key-1", "storage-state", "storage-node-n-a", "slurm-default-munge", "backup"];
    const items = [
      ...names.map((name) => inOwnNamespace("Secret", name, {})),
      ...(admissionPolicyObjects() as readonly AnyObject[]),
    ];
    expect(objectsToRestore(items).map(titleOf)).to.deep.equal([]);
  });

  it("rejects a newer format and a damaged file", () => {
    expect(() => parseState('{"version": 2}')).to.throw(/newer/);
    expect(() => parseState('{"version": 1, "it')).to.throw("is invalid");
  });
});

describe("restoring a cluster, with real API servers and restic", function () {
  this.timeout(900_000);
  const site = new RestoreSite();
  const servers: ApiServer[] = [];
  let api: ApiServer;
  let session: Session;
  let choice: Choice;
  let warnings: readonly string[];
  const get = (object: string, fields: string): Promise<string> =>
    kubectl(api, `get ${object} -o jsonpath=${fields}`);

  async function backUpOldCluster(old: ApiServer): Promise<void> {
    const objects = parse(
      await readFile(join(import.meta.dirname, "restore-objects.yaml"), "utf8"),
    ) as AnyObject[];
    const importedImages = ["a", "c"].map((digit) => ({
      name: `example.org/${digit}:1`,
      digest: digest(digit),
      sizeBytes: 1,
    }));
    const hosts = [{ name: "site", packages: ["bc"], script: "true" }];
    const client = await fill(old, [
      ...objects,
      configuration({ hosts, importedImages, servers: { maximum: 3 } }),
    ]);
    const metadata = { name: "database", namespace: "user-ada" };
    const type = { apiVersion: "example.org/v1", kind: "Node" };
    await kubectl(old, "wait crd/nodes.example.org --for=condition=Established");
    const uid = await kubectl(old, "create --validate=false -f - -o jsonpath={.metadata.uid}", {
      ...type,
      metadata,
    });
    const ownerReferences = [{ ...type, name: "database", uid, controller: true }];
    await kubectl(old, "create --validate=false -f -", {
      apiVersion: "v1",
      kind: "Secret",
      metadata: { ...metadata, ownerReferences },
    });
    await writeFile(
      join(site.directory, "a".repeat(64)),
      JSON.stringify({ config: { digest: digest("b"), size: 0 }, layers: [] }),
    );
    await site.shell(`touch -d 2020-01-01 ${"b".repeat(64)}; cd old
      mkdir -p home/{ada,boss} volumes/pvc-1 system/{jupyterhub,environments/e}
      echo old | tee home/{ada,boss}/text volumes/pvc-1/text system/{jupyterhub,environments/e}/text; ln home/boss/{text,hard}
      install -d -g 20000 -m 2770 shared/lab; setfacl -dm g:20000:rwx shared/lab
      chown -R 10000:10000 home/ada; chown -R 10001:10001 home/boss; setfacl -m u:10001:r home/ada/text`);
    const options = { blobStores: [site.directory], nextJobId: async () => 42 };
    ({ warnings } = await exportState(client, site.session().layout.state, options));
    choice = { backups: [await site.backUp(false)] };
  }

  async function installNewCluster(server: ApiServer): Promise<void> {
    api = server;
    const client = await fill(api, [
      configuration({}),
      { apiVersion: OURS, kind: "SlurmCluster", metadata: { name: "default" }, spec: {} },
      {
        apiVersion: OURS,
        kind: "ClusterUser",
        metadata: { name: "boss" },
        spec: { admin: true },
        status: { uid: 10000 },
      },
      inOwnNamespace("ConfigMap", "user-ids", { data: { uids: "boss:10000\n@other:20000\n" } }),
      inOwnNamespace("Secret", "user-passwords", { stringData: { boss: "new" } }),
      inOwnNamespace("Secret", "jupyter-ca", { immutable: true, stringData: { key: "new" } }),
      inOwnNamespace("Service", "same-port", {
        spec: { type: "NodePort", ports: [{ port: 80, nodePort: 30080 }] },
      }),
    ]);
    await site.shell("install -d -o 10000 new/home/boss; echo new | tee new/home/boss/{text,other}");
    // kubectl waits while the API fills its cache for a kind, as the command's own client does.
    await kubectl(api, "get clusternodes,clusterusers,clustergroups");
    session = site.session({ call: (_what, call) => call(client) });
  }

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    for (const setUp of [backUpOldCluster, installNewCluster]) {
      const server = await startApiServer(found.path);
      servers.push(server);
      await setUp(server);
    }
  });
  after(() => Promise.all(servers.map((server) => server[Symbol.asyncDispose]())));

  it("exports only what users created, and names an image that the node lacks", async () => {
    const text = await site.shell("cat state/state.json");
    const titles = parseState(text).items.map(titleOf);
    expect(titles, titles.join("\n")).to.have.length(18);
    expect(text).to.not.include("dropped");
    expect(warnings.join()).to.include("lacks the image example.org/c:1");
  });

  it("changes nothing without a confirmation", async () => {
    const approve = (plan: readonly string[]): Promise<void> => Promise.reject(new Error(plan.join("\n")));
    expect(await failureOf(restoreCluster({ ...session, approve }, choice)))
      .to.include("ada has UID 10003 here instead of 10000")
      .and.include("the group lab is 10004 here instead of 20000")
      .and.include("Secret cluster-os/jupyter-ca")
      .and.include("sacct --clusters=old");
    expect(await get("-n cluster-os configmap user-ids", "{.data.uids}")).to.not.include("ada");
    expect(await site.shell("ls new/home; cat new/home/boss/text")).to.equal("boss\nnew");
  });

  it("resumes after an interruption, and reports the one object that the API rejects", async () => {
    const progress = { ...session.progress, step: (): void => expect.fail("interrupted") };
    expect(await failureOf(restoreCluster({ ...session, progress }, choice))).to.include("interrupted");
    const problems = await restoreCluster(session, choice);
    expect(site.plan).to.match(/^Resume/);
    expect(problems.join("\n")).to.match(/^cannot create Service user-ada\/web: .*already allocated$/);
  });

  it("finishes on the next run, and leaves alone what users have changed meanwhile", async () => {
    await kubectl(api, "delete -n cluster-os service same-port");
    await site.shell("echo edited >>new/home/ada/text");
    expect(await restoreCluster(session, choice)).to.deep.equal([]);
    expect(site.plan).to.not.match(/Kept|Replaced/);
    expect(await site.shell("cd new; cat home/ada/text; ls system/restore")).to.equal("old\nedited\nlock");
  });

  it("gives files and ACLs the users' UIDs of this cluster", async () => {
    expect(
      await site.shell("cd new/home; stat -c %u:%g {ada,boss}/text; getfacl -n ada/text | grep user:1"),
    ).to.equal("10003:10003\n10000:10000\nuser:10000:r--");
    expect(
      await site.shell("cd new; cat home/boss/{text,other} {volumes,system/*}/*/text; ls system"),
    ).to.equal("old\nnew\nold\nold\nenvironments\nrestore");
    expect(await get("clusteruser ada", "{.spec.uid}")).to.equal("10003");
    expect(await get("namespace user-ada", "{.metadata.annotations}")).to.include("10003");
    expect(await get("-n cluster-os configmap user-ids", "{.data.uids}")).to.include("gone:10002");
  });

  it("restores groups, and changes only a GID that this cluster has used", async () => {
    expect(await get("-n cluster-os configmap user-ids", "{.data.uids}")).to.include(
      "@lab:10004\n@old:20001",
    );
    expect(await site.shell("cd new/shared; stat -c %a:%u:%g lab; getfacl -n lab | grep group:1")).to.equal(
      "2770:0:10004\ndefault:group:10004:rwx",
    );
    expect(await get("clustergroup/lab clusteruser/ada", "{..spec.quota},{..spec.groups[0]}")).to.equal(
      "2Gi,lab",
    );
  });

  it("restores passwords and the CA, and keeps the administrator's access", async () => {
    const secrets = await get(
      "-n cluster-os secret user-passwords jupyter-ca",
      "{..data.ada},{..data.boss},{..data.key}",
    );
    expect(secrets.split(",").map(atob)).to.deep.equal(["old", "new", "old"]);
    expect(await get("clusteruser boss", "{.spec}")).to.equal('{"admin":true}');
  });

  it("restores settings without the lost nodes, and continues the job IDs", async () => {
    const slurm =
      "{.spec.clusterName},{.spec.partitions[*].name},{.spec.controller.candidates[*]},{.spec.extraConfiguration[*].value}";
    expect(await get("slurmcluster default", slurm)).to.equal("cluster,long,,42");
    expect(
      await get("clusterconfiguration cluster", "{.spec.servers.maximum},{.spec.importedImages[0].name}"),
    ).to.equal("5,example.org/a:1");
    expect(
      await get("clusterconfiguration cluster", "{.spec.hosts[0].packages[0]},{.spec.hosts[0].script}"),
    ).to.equal("bc,true");
    expect(await site.shell("find staging -type f -mmin -60 | wc -l")).to.equal("2");
  });

  it("reserves the volume for its claim, links owners again and keeps the environment's version", async () => {
    expect(await get("pv pvc-1", "{.spec.claimRef}")).to.equal('{"name":"data","namespace":"user-ada"}');
    expect(await get("-n user-ada secret database", "{.metadata.ownerReferences[0].uid}")).to.equal(
      await get("-n user-ada nodes.example.org database", "{.metadata.uid}"),
    );
    expect(
      await get("senv science", "{.status.id},{.status.conditions[0].status},{.metadata.annotations}"),
    ).to.equal("0123456789abcdef,True,");
  });

  it("leaves out a damaged database, and takes damaged objects from an older backup", async () => {
    await site.shell(`mkdir -p old/system/slurm-accounting/data; head -c 1M /dev/urandom >old/system/slurm-accounting/data/table
      echo >>state/state.json; echo changed >old/home/ada/text`);
    const backups = [...choice.backups, await site.backUp(false)];
    await site.shell("rm $(ls -S repository/data/*/* | head -1)");
    const problems = (await restoreCluster(session, { backups })).join("\n");
    expect(problems)
      .to.include(`ada/text" is damaged; backup ${backups[0]?.id.slice(0, 8)}`)
      .and.include("the Kubernetes objects are damaged")
      .and.include("the accounting database is damaged");
    expect(await site.shell("cd new; cat home/ada/text; ls system")).to.equal(
      "old\nedited\nenvironments\nrestore",
    );
  });
});
