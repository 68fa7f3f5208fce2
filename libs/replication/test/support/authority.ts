import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Credentials } from "../../src/drivers/index.ts";

/** A test CA. Like the cluster's CA for node-agent, it issues client certificates. */
export class Authority implements Disposable {
  readonly directory = mkdtempSync(join(tmpdir(), "cluster-os-ca-"));
  readonly caPem: string;

  constructor() {
    this.#openssl(
      "req",
      "-x509",
      ...NEW_KEY,
      "-keyout",
      "ca.key",
      "-out",
      "ca.crt",
      "-subj",
      "/CN=test CA",
      "-days",
      "2",
    );
    this.caPem = readFileSync(join(this.directory, "ca.crt"), "utf8");
  }

  issue(name: string): Credentials {
    const key = `${name}.key`;
    writeFileSync(join(this.directory, "ext"), "extendedKeyUsage = clientAuth\n");
    this.#openssl(
      "req",
      "-new",
      ...NEW_KEY,
      "-keyout",
      key,
      "-out",
      "csr",
      "-subj",
      `/O=replicas/CN=${name}`,
    );
    const ca = ["-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial"];
    this.#openssl(
      "x509",
      "-req",
      "-in",
      "csr",
      ...ca,
      "-days",
      "1",
      "-extfile",
      "ext",
      "-out",
      `${name}.crt`,
    );
    const read = (file: string): string => readFileSync(join(this.directory, file), "utf8");
    return { keyPem: read(key), certificatePem: read(`${name}.crt`), caPem: this.caPem };
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true });
  }

  #openssl(...args: readonly string[]): void {
    execFileSync("openssl", args, { cwd: this.directory, stdio: "pipe" });
  }
}

const NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];

/** Returns a currently unused port on a loopback address. */
export async function freePort(host: string): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return port;
}
