import { mkdtemp, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalApiClient } from "@cluster-os/api/drivers";
import type { Machine } from "@cluster-os/lab";
import { execa } from "execa";

/** kubectl with a stolen node-agent certificate, on the machine that it was taken from. */
export interface Thief {
  /** Runs kubectl as that node-agent. Returns the exit code and the combined output. */
  kubectl(args: readonly string[]): Promise<{ readonly exitCode: number; readonly output: string }>;
}

const KUBECONFIG = "/run/stolen.kubeconfig";

/**
 * Obtains node-agent's credentials as anyone with brief root access to the machine could: requests a certificate for the node
 * from bootstrap, as the agent does, and keeps it.
 */
export async function steal(machine: Machine, nodeName: string): Promise<Thief> {
  const { key, csr } = await createCsr(nodeName);
  const client = new LocalApiClient({ socketPath: await machine.localApi() });
  const { certificatePem, caPem, server } = await client.agentCertificate({ csrPem: csr });
  const base64 = (text: string): string => Buffer.from(text).toString("base64");
  const kubeconfig = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name: "c", cluster: { server, "certificate-authority-data": base64(caPem) } }],
    users: [
      {
        name: "u",
        user: { "client-certificate-data": base64(certificatePem), "client-key-data": base64(key) },
      },
    ],
    contexts: [{ name: "x", context: { cluster: "c", user: "u" } }],
    "current-context": "x",
  };
  const stdin = new TextEncoder().encode(JSON.stringify(kubeconfig));
  await machine.run(["install", "--mode=600", "/dev/null", KUBECONFIG]);
  await machine.run(["tee", KUBECONFIG], { stdin, stdout: "ignore" });
  return {
    kubectl: async (args) => {
      const options = [`--kubeconfig=${KUBECONFIG}`, "--request-timeout=10s"];
      const { exitCode, stdout, stderr } = await machine.exec(["kubectl", ...options, ...args]);
      return { exitCode, output: stdout + stderr };
    },
  };
}

async function createCsr(nodeName: string): Promise<{ readonly key: string; readonly csr: string }> {
  const directory = await mkdtemp(join(tmpdir(), "cluster-os-stolen-"));
  try {
    const [key, csr] = [join(directory, "key"), join(directory, "csr")];
    await execa("openssl", [
      ...["req", "-new", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"],
      ...["-subj", `/O=cluster-os:node-agents/CN=cluster-os:node:${nodeName}`, "-keyout", key, "-out", csr],
    ]);
    return { key: await readFile(key, "utf8"), csr: await readFile(csr, "utf8") };
  } finally {
    await rm(directory, { recursive: true });
  }
}
