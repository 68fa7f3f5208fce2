import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { connectionFromFiles, connectionFromKubeconfig, connectionInCluster } from "../src/index.ts";

describe("connections", () => {
  let directory = "";
  beforeEach(async () => void (directory = await mkdtemp(join(tmpdir(), "connection-"))));
  afterEach(() => rm(directory, { recursive: true }));

  const base64 = (text: string): string => Buffer.from(text).toString("base64");
  const write = async (name: string, content: string): Promise<string> => {
    await writeFile(join(directory, name), content);
    return join(directory, name);
  };
  const kubeconfig = (user: object, cluster: object = { server: "https://api:6443" }): Promise<string> =>
    write(
      "config",
      stringify({
        "current-context": "here",
        contexts: [{ name: "here", context: { cluster: "one", user: "me" } }],
        clusters: [{ name: "one", cluster }],
        users: [{ name: "me", user }],
      }),
    );

  it("reads certificate files", async () => {
    const [caFile, certFile, keyFile] = await Promise.all(["ca", "cert", "key"].map((n) => write(n, n)));
    const files = { server: "https://a", caFile: caFile!, certFile: certFile!, keyFile: keyFile! };
    expect(await connectionFromFiles(files)).to.deep.equal({
      server: "https://a",
      ca: "ca",
      credentials: { cert: "cert", key: "key" },
    });
  });

  it("reads a kubeconfig with inline certificates", async () => {
    const user = { "client-certificate-data": base64("cert"), "client-key-data": base64("key") };
    const cluster = { server: "https://api:6443", "certificate-authority-data": base64("ca") };
    expect(await connectionFromKubeconfig(await kubeconfig(user, cluster))).to.deep.include({
      server: "https://api:6443",
      ca: "ca",
      credentials: { cert: "cert", key: "key" },
    });
  });

  it("resolves certificate paths relative to the kubeconfig", async () => {
    await Promise.all([write("c.pem", "cert"), write("k.pem", "key")]);
    const path = await kubeconfig({ "client-certificate": "c.pem", "client-key": "k.pem" });
    const { credentials } = await connectionFromKubeconfig(path);
    expect(credentials).to.deep.equal({ cert: "cert", key: "key" });
  });

  it("reads a kubeconfig with a token", async () => {
    const { credentials } = await connectionFromKubeconfig(await kubeconfig({ token: "t" }));
    expect(credentials && "token" in credentials && (await credentials.token())).to.equal("t");
  });

  const rejected = [
    { name: "a plugin", user: { exec: { command: "aws" } }, message: "authenticates with a plugin" },
    { name: "no credentials", user: {}, message: "neither a certificate with its key nor a token" },
  ];
  for (const { name, user, message } of rejected)
    it(`rejects a kubeconfig with ${name}`, async () => {
      const error: unknown = await connectionFromKubeconfig(await kubeconfig(user)).catch((e: unknown) => e);
      expect((error as Error).message).to.contain(message);
    });

  it("rejects an unknown context", async () => {
    const error: unknown = await connectionFromKubeconfig(await kubeconfig({}), "elsewhere").catch(
      (e: unknown) => e,
    );
    expect((error as Error).message).to.contain('has no context "elsewhere"');
  });

  it("does not quote a damaged kubeconfig in its error", async () => {
    const path = await write("config", "client-key-data: SECRET: [\n");
    const error: unknown = await connectionFromKubeconfig(path).catch((e: unknown) => e);
    expect(error).to.be.instanceOf(Error);
    expect((error as Error).message).not.to.contain("SECRET");
  });

  it("uses a pod's service account", async () => {
    await Promise.all([write("ca.crt", "ca"), write("token", "t1\n")]);
    const environment = { KUBERNETES_SERVICE_HOST: "fd00::1", KUBERNETES_SERVICE_PORT: "443" };
    const { server, serverName, ca, credentials } = await connectionInCluster(environment, directory);
    expect([server, ca]).to.deep.equal(["https://[fd00::1]:443", "ca"]);
    // The certificate may not contain the address that the pod connects to, but it always contains this name.
    expect(serverName).to.equal("kubernetes.default.svc");
    expect(credentials && "token" in credentials && (await credentials.token())).to.equal("t1");
  });

  it("fails outside a pod", async () => {
    const error: unknown = await connectionInCluster({}, directory).catch((e: unknown) => e);
    expect((error as Error).message).to.contain("not in a pod");
  });
});
