/**
 * A temporary Kubernetes API server with its own etcd, for tests. It has no nodes and no controllers. It runs from the binary
 * that tools/kube/build.sh builds.
 */
import { generateKeyPairSync } from "node:crypto";
import { access, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { execa } from "execa";
import { waitFor } from "@cluster-os/std/drivers";

const BUILD_SCRIPT = resolve(import.meta.dirname, "../kube/build.sh");
const ADMIN_TOKEN = "administrator";

/** Returns the path of the Kubernetes binary, or a message that explains how to build it. */
export async function findHyperkube(): Promise<{ readonly path: string } | { readonly missing: string }> {
  const path = process.env["HYPERKUBE"] ?? (await execa(BUILD_SCRIPT, ["--path"])).stdout;
  const exists = await access(path).then(
    () => true,
    () => false,
  );
  return exists
    ? { path }
    : { missing: `no Kubernetes at ${path}; run tools/kube/build.sh, or set HYPERKUBE` };
}

export interface KubectlOptions {
  /** An object, or several, for `-f -`. */
  readonly input?: unknown;
  /** The user and groups to impersonate. */
  readonly user?: string;
  readonly groups?: readonly string[];
}

export interface KubectlResult {
  /** Whether kubectl succeeded. */
  readonly isDone: boolean;
  readonly stdout: string;
  readonly stderr: string;
}

export interface ApiServer extends AsyncDisposable {
  readonly url: string;
  readonly caPem: string;
  /** The path of the administrator's kubeconfig. */
  readonly kubeconfig: string;
  /** The key that signs the tokens of ServiceAccounts. */
  readonly tokenKeyPem: string;
  readonly kubectl: (args: readonly string[], options?: KubectlOptions) => Promise<KubectlResult>;
  /** Signs a client certificate request as the cluster's signer would, valid for `seconds`. */
  readonly signClient: (csrPem: string, seconds: number) => Promise<string>;
  /** Suspends and resumes the API server process, to simulate a hung API. */
  readonly freeze: () => void;
  readonly thaw: () => void;
}

/** Starts etcd and an API server on free ports of 127.0.0.1. Takes about four seconds. */
export async function startApiServer(hyperkube: string): Promise<ApiServer> {
  const directory = await mkdtemp(join(tmpdir(), "api-server-"));
  for (const name of ["etcd", "kube-apiserver", "kubectl"]) await symlink(hyperkube, join(directory, name));
  await generateKeys(directory);
  const [etcdPort, peerPort, port] = await freePorts(3);
  const children = [
    startEtcd(directory, etcdPort as number, peerPort as number),
    startServer(directory, etcdPort as number, port as number),
  ];
  const dispose = async (): Promise<void> => {
    for (const child of children) child.kill("SIGKILL");
    await Promise.allSettled(children);
    await rm(directory, { recursive: true, force: true });
  };
  const url = `https://127.0.0.1:${port}`;
  const kubeconfig = join(directory, "admin.kubeconfig");
  await writeFile(kubeconfig, JSON.stringify(adminKubeconfig(url, directory)), { mode: 0o600 });
  const kubectl = kubectlOf(directory, kubeconfig);
  const stop = new AbortController();
  try {
    const isReady = waitFor(async () => (await kubectl(["get", "--raw", "/readyz"])).isDone, {
      what: "the API server",
      timeoutMs: 90_000,
      everyMs: 200,
      signal: stop.signal,
    });
    const exited = Promise.race(children).then((child) => {
      throw new Error(`${child.command} exited`);
    });
    await Promise.race([isReady, exited]);
  } catch (cause) {
    stop.abort();
    const log = await readFile(join(directory, "kube-apiserver.log"), "utf8").catch(() => "");
    await dispose();
    throw new Error(`the API server did not start:\n${log.slice(-2000)}`, { cause });
  }
  return {
    url,
    caPem: await readFile(join(directory, "ca.crt"), "utf8"),
    kubeconfig,
    tokenKeyPem: await readFile(join(directory, "service-accounts.key"), "utf8"),
    kubectl,
    signClient: (csrPem, seconds) => signClient(directory, csrPem, seconds),
    freeze: () => void children[1]?.kill("SIGSTOP"),
    thaw: () => void children[1]?.kill("SIGCONT"),
    [Symbol.asyncDispose]: dispose,
  };
}

function startEtcd(directory: string, port: number, peerPort: number) {
  const client = `http://127.0.0.1:${port}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  return start(directory, "etcd", {
    name: "test",
    "data-dir": join(directory, "etcd-data"),
    "listen-client-urls": client,
    "advertise-client-urls": client,
    "listen-peer-urls": peer,
    "initial-advertise-peer-urls": peer,
    "initial-cluster": `test=${peer}`,
    "unsafe-no-fsync": "true",
    "log-level": "warn",
  });
}

function startServer(directory: string, etcdPort: number, port: number) {
  const file = (name: string): string => join(directory, name);
  return start(directory, "kube-apiserver", {
    "etcd-servers": `http://127.0.0.1:${etcdPort}`,
    "secure-port": String(port),
    "bind-address": "127.0.0.1",
    "advertise-address": "127.0.0.1",
    // The reconciler of the Service "kubernetes" rejects a loopback address.
    "endpoint-reconciler-type": "none",
    "cert-dir": file("certificates"),
    "client-ca-file": file("ca.crt"),
    "tls-cert-file": file("server.crt"),
    "tls-private-key-file": file("server.key"),
    "token-auth-file": file("tokens.csv"),
    "feature-gates": "MutatingAdmissionPolicy=true",
    "runtime-config": "admissionregistration.k8s.io/v1beta1=true",
    "authorization-mode": "RBAC",
    "service-cluster-ip-range": "10.96.0.0/16",
    "service-account-issuer": "https://kubernetes.default.svc",
    "service-account-key-file": file("service-accounts.key"),
    "service-account-signing-key-file": file("service-accounts.key"),
    // This plugin needs the service account controller, which does not run here.
    "disable-admission-plugins": "ServiceAccount",
  });
}

function start(directory: string, name: string, flags: Readonly<Record<string, string>>) {
  const args = Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`);
  const log = { file: join(directory, `${name}.log`) };
  // Disposal kills the process, so its exit is not an error.
  return execa(join(directory, name), args, { stdin: "ignore", stdout: log, stderr: log, reject: false });
}

function kubectlOf(directory: string, kubeconfig: string) {
  return async (args: readonly string[], options: KubectlOptions = {}): Promise<KubectlResult> => {
    const as =
      options.user === undefined
        ? []
        : [`--as=${options.user}`, ...(options.groups ?? []).map((group) => `--as-group=${group}`)];
    const { input } = options;
    const objects = Array.isArray(input)
      ? { apiVersion: "v1", kind: "List", items: input as unknown[] }
      : input;
    const result = await execa(join(directory, "kubectl"), [`--kubeconfig=${kubeconfig}`, ...as, ...args], {
      reject: false,
      // `delete` waits for finalizers, and hangs if no controller removes them.
      timeout: 60_000,
      env: { KUBECACHEDIR: join(directory, "kubectl-cache") },
      ...(input === undefined ? { stdin: "ignore" as const } : { input: JSON.stringify(objects) }),
    });
    return { isDone: !result.failed, stdout: String(result.stdout), stderr: String(result.stderr) };
  };
}

function adminKubeconfig(url: string, directory: string) {
  const name = "test";
  return {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server: url, "certificate-authority": join(directory, "ca.crt") } }],
    users: [{ name, user: { token: ADMIN_TOKEN } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
}

async function generateKeys(directory: string): Promise<void> {
  await mkdir(join(directory, "certificates"));
  const openssl = (...args: string[]) => execa("openssl", args, { cwd: directory });
  const newKey = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"];
  await openssl(
    "req",
    "-x509",
    ...newKey,
    "-keyout",
    "ca.key",
    "-out",
    "ca.crt",
    "-subj",
    "/CN=test",
    "-days",
    "2",
  );
  await openssl(
    "req",
    ...newKey,
    "-keyout",
    "server.key",
    "-out",
    "server.csr",
    "-subj",
    "/CN=kube-apiserver",
  );
  await writeFile(
    join(directory, "server.ext"),
    "subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:kubernetes.default.svc\nextendedKeyUsage=serverAuth\n",
  );
  const sign = ["-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial"];
  await openssl(
    "x509",
    "-req",
    "-in",
    "server.csr",
    ...sign,
    "-out",
    "server.crt",
    "-days",
    "2",
    "-extfile",
    "server.ext",
  );
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const mode = { mode: 0o600 };
  await writeFile(
    join(directory, "service-accounts.key"),
    privateKey.export({ type: "sec1", format: "pem" }),
    mode,
  );
  await writeFile(join(directory, "tokens.csv"), `${ADMIN_TOKEN},admin,admin,system:masters\n`, mode);
  await writeFile(join(directory, "signer.cnf"), SIGNER);
  await writeFile(join(directory, "signed.txt"), "");
}

const SIGNER = `
[ca]
default_ca = signer
[signer]
certificate = ca.crt
private_key = ca.key
database = signed.txt
new_certs_dir = certificates
rand_serial = yes
unique_subject = no
default_md = sha256
policy = any
preserve = yes
x509_extensions = client
[any]
organizationName = supplied
commonName = supplied
[client]
extendedKeyUsage = clientAuth
`;

async function signClient(directory: string, csrPem: string, seconds: number): Promise<string> {
  const at = (ms: number): string => `${new Date(ms).toISOString().replace(/[-:T]|\.\d+Z/g, "")}Z`;
  const now = Date.now();
  // Backdate the certificate to tolerate clock skew, as Kubernetes' signer does.
  const dates = ["-startdate", at(now - 300_000), "-enddate", at(now + seconds * 1000)];
  await writeFile(join(directory, "client.csr"), csrPem);
  const args = ["ca", "-batch", "-notext", "-config", "signer.cnf", "-in", "client.csr", ...dates];
  return (await execa("openssl", args, { cwd: directory })).stdout;
}

/** Returns ports that were free a moment ago. */
async function freePorts(count: number): Promise<readonly number[]> {
  const servers = await Promise.all(
    Array.from({ length: count }, () => {
      const server = createServer();
      return new Promise<typeof server>((done, fail) => {
        server.once("error", fail);
        server.listen(0, "127.0.0.1", () => done(server));
      });
    }),
  );
  const ports = servers.map((server) => (server.address() as { port: number }).port);
  await Promise.all(servers.map((server) => new Promise((done) => server.close(done))));
  return ports;
}
