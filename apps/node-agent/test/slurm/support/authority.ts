import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { AGENTS_GROUP, agentUser } from "@cluster-os/api";
import type { Credentials } from "@cluster-os/replication/drivers";

const NEW_KEY = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"];

/** The cluster's CA, which issues client certificates to node-agents. */
export class Authority implements Disposable {
  readonly #directory = mkdtempSync(join(tmpdir(), "cluster-os-ca-"));

  constructor() {
    this.#openssl(["req", "-x509", ...NEW_KEY, "-keyout", "ca.key", "-out", "ca.crt", "-subj", "/CN=test"]);
  }

  issue(node: string, organization: string = AGENTS_GROUP): Credentials {
    const subject = `/O=${organization}/CN=${agentUser(node)}`;
    this.#openssl(["req", "-new", ...NEW_KEY, "-keyout", "key", "-out", "csr", "-subj", subject]);
    return {
      keyPem: this.#read("key"),
      certificatePem: this.sign(this.#read("csr")),
      caPem: this.#read("ca.crt"),
    };
  }

  sign(csrPem: string): string {
    writeFileSync(join(this.#directory, "csr"), csrPem);
    writeFileSync(join(this.#directory, "extensions"), "extendedKeyUsage = clientAuth\n");
    const ca = ["-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial", "-days", "1"];
    this.#openssl(["x509", "-req", "-in", "csr", ...ca, "-extfile", "extensions", "-out", "crt"]);
    return this.#read("crt");
  }

  [Symbol.dispose](): void {
    rmSync(this.#directory, { recursive: true });
  }

  #read(file: string): string {
    return readFileSync(join(this.#directory, file), "utf8");
  }

  #openssl(args: readonly string[]): void {
    execFileSync("openssl", args, { cwd: this.#directory, stdio: "pipe" });
  }
}
