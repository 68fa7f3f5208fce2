import { X509Certificate } from "node:crypto";
import { JUPYTERHUB_NAME } from "@cluster-os/api";
import { built, kubectl, Pc, runJob, Site, statusOf, untilReady } from "@cluster-os/lab-pc";
import { expect } from "chai";
import { createSeed } from "../../support/pc/seed.ts";
import { usePcs } from "../../support/pc/suite.ts";
import { scenario } from "../../support/scenario.ts";

const site = new Site("expired");
const pc = new Pc(site, "node", 1, "bios", 8192);

const LATER = new Date(Date.now() + 396 * 86_400_000);
/** Each check takes CPU time from the services that the test waits for. */
const SELDOM_MS = 30_000;
const DIRECTORIES = [
  ...["/etc/kubernetes", "/var/lib/kubelet/pki", "/etc/containerd"],
  ...["/etc/cluster-os", "/var/lib/cluster-os", "/run/cluster-os"],
];
/** The kubelet keeps its earlier client certificates beside the link to the current one. */
const SUPERSEDED = /kubelet-client-\d{4}-.*\.pem$/;

scenario({ nodes: 0, capabilities: ["shipped-kernel"], needs: ["images"], minutes: 50, diskGib: 10 });

describe("a cluster that starts 13 months after it was switched off", function () {
  usePcs(this, site, [pc]);

  it("first runs with today's date, and has certificates that expire within 13 months", async () => {
    await pc.reset({ file: built("cluster-os-node.qcow2", "image"), format: "qcow2" });
    await pc.powerOn({ seed: await createSeed(site) });
    await pc.untilSsh();
    await untilReady(pc);
    await untilHubHasValidCertificate();
    await pc.run("dd", "if=/etc/machine-id", "of=/home/kept", "conv=fsync", "status=none");
    const expiring = await expiredAt(LATER);
    console.log(expiring.map((place) => `        ${place}`).join("\n"));
    expect(expiring).to.include.members(["/etc/kubernetes/pki/etcd/peer.crt", "/etc/kubernetes/admin.conf"]);
    expect(expiring.filter((place) => place.startsWith("Secret "))).not.to.be.empty;
    await pc.run("sync");
  });

  it("becomes Ready after a power cut, with its clock 13 months ahead", async () => {
    await pc.powerOff();
    await pc.powerOn({ clock: LATER });
    await pc.untilSsh();
    expect(await now()).to.be.at.least(LATER);
    await untilReady(pc);
  });

  it("runs a job, and has its files", async () => {
    expect(await runJob(pc, "hostname")).to.equal((await statusOf(pc)).name);
    const hasFile = async (): Promise<boolean> =>
      (await pc.run("cmp", "/etc/machine-id", "/home/kept")) === "";
    await pc.until("the file in /home", hasFile, 20, SELDOM_MS);
    expect(await pc.run("stat", "--file-system", "--format=%T", "/home")).to.equal("ceph");
  });

  it("serves JupyterHub with a valid certificate", untilHubHasValidCertificate);

  it("reaches the kubelet through the API", async () => {
    const path = `/api/v1/nodes/${(await statusOf(pc)).name}/proxy/healthz`;
    await pc.until(
      "the kubelet",
      async () => (await kubectl(pc, "get", `--raw=${path}`)) === "ok",
      5,
      SELDOM_MS,
    );
  });

  it("has no expired certificate in a file or a Secret", async () => {
    expect(await now()).to.be.at.least(LATER);
    expect(await expiredAt(await now())).to.deep.equal([]);
  });
});

async function now(): Promise<Date> {
  return new Date(Number(await pc.run("date", "+%s")) * 1000);
}

/** curl runs on the PC, so that it checks the certificate against the PC's clock. */
async function untilHubHasValidCertificate(): Promise<void> {
  const address = await pc.address();
  const responds = async (): Promise<boolean> => {
    await pc.run("curl", "--silent", "--fail", "--output", "/root/ca.crt", `http://${address}/ca.crt`);
    await pc.run("curl", "--silent", "--fail", "--cacert", "/root/ca.crt", `https://${address}/hub/health`);
    return true;
  };
  await pc.until("JupyterHub", responds, 45, SELDOM_MS);
  await kubectl(pc, "wait", "--for=condition=Ready", "--timeout=10m", `jupyterhub/${JUPYTERHUB_NAME}`);
}

/** The files and Secrets that have a certificate which is no longer valid at `date`. */
async function expiredAt(date: Date): Promise<readonly string[]> {
  return [...(await certificateFiles()), ...(await secrets())]
    .filter(([, text]) => certificatesIn(text).some(({ validToDate }) => validToDate < date))
    .map(([place]) => place);
}

async function certificateFiles(): Promise<readonly (readonly [string, string])[]> {
  const script = `find "$@" -xdev -xtype f -size -64k -print0 2>/dev/null |
    xargs -0 grep --files-with-matches --null -I -e 'BEGIN CERTIFICATE' -e LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS |
    xargs -0 tail --verbose --lines=+1`;
  const [, ...parts] = (await pc.run("sh", "-c", script, "sh", ...DIRECTORIES)).split(/^==> (.*) <==$/m);
  return parts
    .flatMap((path, at) => (at % 2 === 0 ? [[path, parts[at + 1] ?? ""] as const] : []))
    .filter(([path]) => !SUPERSEDED.test(path));
}

async function secrets(): Promise<readonly (readonly [string, string])[]> {
  const { items } = JSON.parse(await kubectl(pc, "get", "secrets", "--all-namespaces", "--output=json")) as {
    readonly items: readonly { readonly metadata: { readonly name: string }; readonly data?: object }[];
  };
  return items.map(({ metadata, data }) => [`Secret ${metadata.name}`, JSON.stringify(data ?? {})]);
}

/** Finds PEM certificates, also in the Base64 values of kubeconfigs and Secrets. */
function certificatesIn(text: string): readonly X509Certificate[] {
  const decoded = (text.match(/LS0tLS1CRUdJTi[\w+/=]+/g) ?? []).map((value) => atob(value));
  const pems = [text, ...decoded]
    .join("\n")
    .match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return (pems ?? []).map((pem) => new X509Certificate(pem.replaceAll("\\n", "\n")));
}
