import { generateKeyPairSync, X509Certificate } from "node:crypto";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { SERVERS_GROUP } from "@cluster-os/api";
import { KubeClient, RESOURCES } from "@cluster-os/kube";
import { seededRng, silentLogger } from "@cluster-os/std";
import { connectAs, requireKubectlSuccess, startCluster } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import { execa } from "execa";
import { describeLan } from "../src/addons/lan.ts";
import { ServingCertificate } from "../src/addons/serving-certificate.ts";
import { isServingRequestOf, kubeletUser, servingRequest } from "../src/addons/serving-request.ts";
import { approveServingRequests } from "../src/server/addon-support.ts";
import { ServerWatches } from "../src/server/watches.ts";

const NODE = { nodeName: "n-a", address: "10.86.0.1" };
const DAY_MS = 86_400_000;

describe("describeLan", () => {
  it("lists routable IPv4 addresses, and reserves the ports that the node is configured with", () => {
    const facts = {
      addresses: ["fe80::1", "169.254.1.1", "192.0.2.1"],
      hasHub: false,
      sshPorts: [2222],
      clusterPorts: ["9100/tcp"],
    };
    const lan = describeLan({ gossipPort: 7000, wireguardPort: 7001 }, facts);
    expect(lan.addresses).to.deep.equal(["192.0.2.1"]);
    expect(lan.reservedPorts).to.have.all.keys("2222/tcp", "9100/tcp", "7000/tcp", "7000/udp", "7001/udp");
    expect(describeLan({}, { ...facts, hasHub: true }).reservedPorts).to.include.keys("80/tcp", "443/tcp");
  });
});

describe("the kubelet's serving certificate", function () {
  this.timeout(300_000);

  it("may name only the node's own name and address", () => {
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
    const own = servingRequest(NODE, privateKey);
    const otherAddress = servingRequest({ ...NODE, address: "10.86.0.2" }, privateKey);
    const otherName = servingRequest({ ...NODE, nodeName: "kubernetes" }, privateKey);
    const requests = [own, otherAddress, otherName, own + otherName, "", "text"];
    expect(requests.filter((pem) => isServingRequestOf(NODE, pem))).to.deep.equal([own]);
  });

  it("is requested, approved, installed and renewed on a real API server", async function () {
    const api = await startCluster();
    if ("missing" in api) return this.skip();
    await using stack = new AsyncDisposableStack();
    stack.use(api);
    const directory = stack.adopt(await mkdtemp(join(tmpdir(), "kubelet-pki-")), (path) =>
      rm(path, { recursive: true }),
    );
    const openssl = (command: string, input = "") =>
      execa("openssl", command.split(" "), { cwd: directory, input });
    for (const name of ["kubelet", "ca"])
      await openssl(
        `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt`,
      );
    requireKubectlSuccess(
      await api.kubectl([
        "create",
        "clusterrolebinding",
        "nodes",
        "--clusterrole=system:node",
        "--group=system:nodes",
      ]),
    );
    using kubelet = new KubeClient(await connectAs(api, kubeletUser(NODE.nodeName), "system:nodes"));
    using server = new KubeClient(await connectAs(api, "server", SERVERS_GROUP));
    let elapsed = 0;
    const clock = { now: () => elapsed, wallTime: () => Date.now() + elapsed };
    const certificate = new ServingCertificate({ directory, clock, rng: seededRng(1), logger: silentLogger });
    const watches = new ServerWatches({ clock, rng: seededRng(2), logger: silentLogger });
    const reconcile = async () => {
      await certificate.round(kubelet, NODE, new AbortController().signal);
      return (await server.list(RESOURCES.certificateSigningRequest)).items;
    };

    await reconcile();
    await approveServingRequests(server, watches, () => [{ ...NODE, address: "10.86.0.2" }]);
    expect((await reconcile()).map(({ status }) => status)).to.deep.equal([{}]);
    await approveServingRequests(server, watches, () => [NODE]);
    const [request] = await reconcile();
    expect(request?.status?.conditions?.[0]?.type).to.equal("Approved");

    const { stdout } = await openssl(
      "x509 -req -CA ca.crt -CAkey ca.key -days 30 -copy_extensions copy",
      atob(request?.spec.request ?? ""),
    );
    const signed = JSON.stringify({ status: { certificate: btoa(stdout) } });
    requireKubectlSuccess(
      await api.kubectl([
        "patch",
        `csr/${request?.metadata.name}`,
        "--subresource=status",
        `--patch=${signed}`,
      ]),
    );
    await reconcile();
    const installed = new X509Certificate(await readFile(join(directory, "kubelet.crt")));
    expect(installed.subjectAltName).to.equal("DNS:n-a, IP Address:10.86.0.1");

    elapsed = 19 * DAY_MS;
    expect(await reconcile()).to.have.length(1);
    elapsed = 21 * DAY_MS;
    expect(await reconcile()).to.have.length(2);
  });
});
