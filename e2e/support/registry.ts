import { hash } from "node:crypto";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LAN } from "@cluster-os/lab";
import { MANIFEST_TYPE, type TestImage } from "@cluster-os/tools/image-archive";
import { execa } from "execa";
import { eventually } from "./scenario.ts";

const PROXY_PORT = 3128;
export const PLAIN_REGISTRY = `${LAN.router}:5000`;
export const TLS_REGISTRY = `${LAN.router}:5443`;
export const PROXY_URL = `http://${LAN.router}:${PROXY_PORT}`;

/** A registry on the lab's router, over HTTP and over HTTPS with a private CA, and an HTTP proxy. */
export class RouterRegistry {
  readonly #stopping = new AbortController();
  readonly #servers: Promise<unknown>[] = [];
  #namespace = "";
  #directory = "";

  async start(networkNamespace: string): Promise<void> {
    const { stdout: programs } = await execa(join(import.meta.dirname, "../../tools/lab-registry/build.sh"));
    this.#namespace = `--net=${networkNamespace}`;
    this.#directory = await mkdtemp(join(tmpdir(), "lab-registry-"));
    await this.#issue("ca", []);
    await this.#issue("server", [
      "-CA",
      "ca.crt",
      "-CAkey",
      "ca.key",
      "-addext",
      `subjectAltName=IP:${LAN.router}`,
    ]);
    const storage = { filesystem: { rootdirectory: join(this.#directory, "data") } };
    const tls = { certificate: "server.crt", key: "server.key" };
    for (const http of [{ addr: PLAIN_REGISTRY }, { addr: TLS_REGISTRY, tls }])
      await this.#serve(
        [`${programs}/docker-registry`, "serve"],
        JSON.stringify({ version: "0.1", storage, http }),
      );
    const log = join(this.#directory, "proxy.log");
    await this.#serve(
      [`${programs}/tinyproxy`, "-d", "-c"],
      `Listen ${LAN.router}\nPort ${PROXY_PORT}\nMaxClients 50\nLogLevel Connect\nLogFile "${log}"\n`,
    );
    await eventually("the registry and the proxy respond", async () => {
      await this.#curl(["--cacert", "ca.crt", `https://${TLS_REGISTRY}/v2/`]);
      await this.#curl(["--proxy", PROXY_URL, `http://${PLAIN_REGISTRY}/v2/`]);
    });
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#servers);
    if (this.#directory !== "") await rm(this.#directory, { recursive: true });
  }

  caCertificate(): Promise<string> {
    return readFile(join(this.#directory, "ca.crt"), "utf8");
  }

  proxyLog(): Promise<string> {
    return readFile(join(this.#directory, "proxy.log"), "utf8");
  }

  async push(repository: string, tag: string, { manifest, config, layer }: TestImage): Promise<void> {
    const base = `http://${PLAIN_REGISTRY}/v2/${repository}`;
    const put = (url: string, type: string, body: Buffer) =>
      this.#curl(["-XPUT", `-HContent-Type: ${type}`, "--data-binary", "@-", url], body);
    for (const blob of [config, layer]) {
      const location = await this.#curl(["-XPOST", "-w%header{location}", `${base}/blobs/uploads/`]);
      await put(`${location}&digest=sha256:${hash("sha256", blob)}`, "application/octet-stream", blob);
    }
    await put(`${base}/manifests/${tag}`, MANIFEST_TYPE, manifest);
  }

  async #issue(name: string, more: readonly string[]): Promise<void> {
    const key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", `${name}.key`];
    await execa(
      "openssl",
      ["req", "-x509", ...key, "-subj", `/CN=${name}`, "-out", `${name}.crt`, ...more],
      this.#options,
    );
  }

  async #serve(argv: readonly string[], configuration: string): Promise<void> {
    const file = join(this.#directory, `${this.#servers.length}.conf`);
    await writeFile(file, configuration);
    const options = { ...this.#options, cancelSignal: this.#stopping.signal, reject: false };
    this.#servers.push(execa("nsenter", [this.#namespace, ...argv, file], options));
  }

  async #curl(args: readonly string[], input: Buffer = Buffer.alloc(0)): Promise<string> {
    return (
      await execa("nsenter", [this.#namespace, "curl", "-q", "-fsS", "-m60", ...args], {
        ...this.#options,
        input,
      })
    ).stdout;
  }

  /** Without the host's proxy variables. */
  get #options() {
    return { cwd: this.#directory, extendEnv: false, env: { PATH: "/usr/sbin:/usr/bin" } };
  }
}
