import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { rootCertificates } from "node:tls";
import {
  AUTOPILOT_PAUSE_ANNOTATION,
  baseObjects,
  CLUSTER_CONFIGURATION_DEFAULTS,
  clusterConfigurationObject,
  ClusterNode,
  clusterNodeObject,
  NAMESPACE,
  ROLES_OBJECT,
} from "@cluster-os/api";
import { resourceOfDefinition, RESOURCES } from "@cluster-os/kube";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { execa } from "execa";
import { tryApi, type ApiCall } from "../src/cluster/api-call.ts";
import { ApiOutageError } from "../src/cluster/api-errors.ts";
import { listClusterNodes, readObject } from "../src/cluster/api-objects.ts";
import { openKubeClient } from "../src/drivers/kube-client.ts";
import { useDirectory } from "./env-fixtures.ts";
import { directly, throughRelay } from "./real-api.ts";
import { FakeLab, FakeMachine, NAMES, type } from "./support.ts";

const [NODE] = NAMES;
const CLUSTER_NODES = resourceOfDefinition(ClusterNode);
const listNodes: ApiCall<unknown> = (client) => client.list(CLUSTER_NODES);

describe("the CLI's Kubernetes client, on a real API server", function () {
  this.timeout(400_000);
  const file = useDirectory();
  let api: ApiServer;

  const kubectl = async (line: string, input?: unknown): Promise<string> => {
    const result = await api.kubectl(line.split(" "), { input });
    requireKubectlSuccess(result);
    return result.stdout;
  };

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    await kubectl("create -f -", baseObjects());
    await kubectl("wait crd --all --for=condition=Established");
    await kubectl("create -f -", [
      clusterNodeObject(NODE),
      clusterConfigurationObject(CLUSTER_CONFIGURATION_DEFAULTS),
    ]);
    await kubectl(`create configmap ${ROLES_OBJECT} -n ${NAMESPACE}`);
  });

  after(() => api?.[Symbol.asyncDispose]());

  /** Writes a copy of the administrator's kubeconfig with other fields, and returns its path. */
  function kubeconfigWith(cluster: object, user?: object): string {
    type Kubeconfig = { clusters: [{ cluster: object }]; users: [{ user: object }] };
    const config = JSON.parse(readFileSync(api.kubeconfig, "utf8")) as Kubeconfig;
    Object.assign(config.clusters[0].cluster, cluster);
    if (user) config.users[0].user = user;
    return file("kubeconfig", JSON.stringify(config));
  }

  for (const [where, reach] of [
    ["on a node", directly],
    ["on a lab's host", throughRelay],
  ] as const)
    describe(where, () => {
      const machine = (kubeconfig = api.kubeconfig) =>
        Object.assign(new FakeMachine(1), { kubernetes: reach({ kubeconfig }) });
      const run = (line: string) => type(line, { lab: new FakeLab(machine()) });
      const failure = (kubeconfig: string, call = listNodes, timeoutSeconds = 30): Promise<Error> =>
        tryApi(machine(kubeconfig), { what: "call", program: "cluster-os", timeoutSeconds }, call).then(
          () => expect.fail("the call succeeded"),
          (error: Error) => error,
        );

      it("`pause` and `resume` print what kubectl prints", async () => {
        const roles = `configmap ${ROLES_OBJECT} -n ${NAMESPACE}`;
        const stdout = `${await kubectl(`annotate --overwrite ${roles} a=b`)}\n`;
        expect(await run("pause new disks")).to.include({ exitCode: 0, stdout });
        expect(await kubectl(`get ${roles} -o json`)).to.include(
          `"${AUTOPILOT_PAUSE_ANNOTATION}": "new disks"`,
        );
        expect(await run("resume")).to.include({ exitCode: 0, stdout });
        expect(await kubectl(`get ${roles} -o json`)).not.to.include("new disks");
        expect((await run("resume")).stdout).to.equal(
          `${await kubectl(`annotate --overwrite ${roles} c-`)}\n`,
        );
      });

      it("`alerts` replaces and removes a receiver with its credentials, and keeps the others", async () => {
        const setting = () => kubectl("get clusterconfiguration cluster -o jsonpath={.spec.alerts}");
        await run("alerts setup email --to a@example.org --smtp old:465 --from b@example.org");
        expect(await setting()).to.include('"port":465');
        const secret = `secret alerts -n ${NAMESPACE}`;
        await kubectl(`patch ${secret} -p {"stringData":{"smtpPassword":"a","ntfyUrl":"b"}}`);
        await kubectl('patch cc cluster --type=merge -p {"spec":{"alerts":{"ntfy":true}}}');
        await run("alerts setup email --to c@example.org --smtp new");
        const email = { encryption: "StartTLS", host: "new", to: ["c@example.org"] };
        expect(JSON.parse(await setting())).to.deep.equal({ email, ntfy: true });
        await run("alerts remove email");
        expect(await kubectl(`get ${secret} -o jsonpath={.data}`)).to.equal('{"ntfyUrl":"Yg=="}');
        await run("alerts remove ntfy");
        expect(await setting()).to.equal("");
      });

      it("`uncordon` prints what kubectl prints", async () => {
        const cordon = `patch clusternode ${NODE} --type=merge -p {"spec":{"unschedulable":true}}`;
        for (const stdout of [await kubectl(cordon), await kubectl(cordon)])
          expect(await run(`uncordon ${NODE}`)).to.deep.equal({
            exitCode: 0,
            stdout: `${stdout}\n`,
            stderr: "",
          });
        const { exitCode, stderr } = await run(`uncordon ${NAMES[1]}`);
        expect(exitCode).to.equal(1);
        expect(stderr).to.include("Error from server (NotFound)").and.include("try: cluster-os status");
      });

      it("`image` lists and removes imported images", async () => {
        const image = { name: "example.org/app:1", digest: `sha256:${"0".repeat(64)}`, sizeBytes: 1 };
        await kubectl(
          `patch clusterconfiguration cluster --type=merge -p ${JSON.stringify({ spec: { importedImages: [image] } })}`,
        );
        expect((await run("image list")).stdout).to.include(image.name);
        expect((await run(`image remove ${image.name}`)).exitCode).to.equal(0);
        expect(await kubectl("get clusterconfiguration cluster -o json")).not.to.include(image.name);
      });

      it("sends and receives large objects", async () => {
        const metadata = { name: `large-${reach.name.toLowerCase()}`, namespace: NAMESPACE };
        const data = { text: randomBytes(450_000).toString("hex") };
        const created = await tryApi(machine(), { what: "create" }, (client) =>
          client.create(RESOURCES.configMap, { apiVersion: "v1", kind: "ConfigMap", metadata, data }),
        );
        expect(created.data?.["text"] === data.text).to.equal(true);
      });

      it("uses a host name, and a certificate in a file of the node, as the kubelet's kubeconfig does", async () => {
        const newKey = [
          "-newkey",
          "ec",
          "-pkeyopt",
          "ec_paramgen_curve:prime256v1",
          "-nodes",
          "-keyout",
          file("key"),
        ];
        const { stdout } = await execa("openssl", ["req", ...newKey, "-subj", "/O=system:masters/CN=tester"]);
        const pem = file(
          "client.pem",
          `${await api.signClient(stdout, 3600)}\n${readFileSync(file("key"), "utf8")}`,
        );
        const server = api.url.replace("127.0.0.1", "localhost");
        const kubeconfig = kubeconfigWith({ server }, { "client-certificate": pem, "client-key": pem });
        expect(await listClusterNodes(machine(kubeconfig))).to.have.length(1);
      });

      it("reports a closed port, a dropped connection and a hung server as outages", async () => {
        const listener = createServer((socket) => socket.destroy());
        await once(listener.listen(0, "127.0.0.1"), "listening");
        const kubeconfig = kubeconfigWith({
          server: `https://127.0.0.1:${(listener.address() as AddressInfo).port}`,
        });
        const dropped = await failure(kubeconfig).finally(() => listener[Symbol.asyncDispose]());
        const refused = await failure(kubeconfig);
        api.freeze();
        const hung = await failure(api.kubeconfig, listNodes, 1).finally(api.thaw);
        for (const error of [dropped, refused, hung]) expect(error).to.be.instanceOf(ApiOutageError);
        expect(refused.message).to.match(/refused/i);
        expect(hung.message).to.include("no response in time");
      });

      it("does not wait for errors that are not outages", async () => {
        const missing = { ...ClusterNode, plural: "widgets" };
        const unknownField = { ...clusterNodeObject(NAMES[2]), spec: { color: "red" } };
        for (const [error, message] of [
          [await failure(file("none")), "none: No such file"],
          [
            await failure(kubeconfigWith({ "certificate-authority": file("ca", rootCertificates[0]) })),
            "certificate",
          ],
          [await failure(kubeconfigWith({ "tls-server-name": "example.org" })), "certificate"],
          [await failure(kubeconfigWith({}, { token: "wrong" })), "(Unauthorized)"],
          [
            await failure(api.kubeconfig, (client) => client.create(CLUSTER_NODES, unknownField)),
            "unknown field",
          ],
          [
            await failure(api.kubeconfig, (client) => client.list(resourceOfDefinition(missing))),
            "try: upgrade the package",
          ],
        ] as const) {
          expect(error).not.to.be.instanceOf(ApiOutageError);
          expect(error.message).to.include(message);
        }
        expect(await readObject(machine(), { resource: missing, timeoutSeconds: 30 })).to.equal(undefined);
      });
    });
});

describe("the CLI's Kubernetes client, for a user who may not read the kubeconfig", () => {
  it("suggests root", async () => {
    const machine = new FakeMachine(1);
    machine.captured = {
      exitCode: 1,
      stdout: "",
      stderr: "cat: /etc/kubernetes/admin.conf: Permission denied\n",
    };
    machine.kubernetes = (access) => openKubeClient(machine, () => expect.fail("it connected"), access);
    const { exitCode, stderr } = await type("user list", { localHost: machine });
    expect(exitCode).to.equal(1);
    expect(stderr).to.include("cannot list the users: /etc/kubernetes/admin.conf").and.include("as root");
  });
});
