import type { Machine } from "@cluster-os/lab";

const PKI = "/etc/kubernetes/pki";

/** curl cannot read a kubeconfig, so the first request after a boot copies the administrator's certificate and key out of it. */
const ADMIN = "/run/bench-admin";
const WITH_ADMIN = `
  umask 077
  extract() {
    sed -n "s/^ *client-$1-data: //p" /etc/kubernetes/admin.conf | base64 --decode >${ADMIN}.$$ && mv ${ADMIN}.$$ ${ADMIN}.$2
  }
  test -s ${ADMIN}.key || { extract certificate crt && extract key key; }
  exec "$@"`;

/** The request timeout. It is short, so that a request to a dead server fails quickly. */
const REQUEST_S = 2;

/** A client for Kubernetes and etcd, with administrator access on one server. Each request runs curl on that machine. */
export class ServerApi {
  readonly machine: Machine;
  readonly #endpoint: string;

  /** `endpoint` is the API's URL as seen from that machine: `https://HOST:PORT`. */
  constructor(machine: Machine, endpoint: string) {
    this.machine = machine;
    this.#endpoint = endpoint;
  }

  /** Returns the parsed response, or undefined if the request fails. */
  async get<T>(path: string): Promise<T | undefined> {
    const { exitCode, stdout } = await this.#kubernetes(path);
    return exitCode === 0 ? (JSON.parse(stdout) as T) : undefined;
  }

  /** Returns whether the API acknowledged the write. */
  async create(path: string, object: object): Promise<boolean> {
    return this.#write("POST", "application/json", path, object);
  }

  /** Returns whether the API acknowledged the write. */
  async patch(path: string, object: object): Promise<boolean> {
    return this.#write("PATCH", "application/merge-patch+json", path, object);
  }

  /** Calls the JSON gateway of this machine's etcd member. Returns undefined if the call fails. */
  async etcd<T>(call: string, body: object = {}): Promise<T | undefined> {
    const keys = `${PKI}/etcd`;
    const { exitCode, stdout } = await this.machine.exec([
      ...curl(`${keys}/ca.crt`, `${keys}/healthcheck-client`),
      ...["--data", JSON.stringify(body), `https://127.0.0.1:2379/v3/${call}`],
    ]);
    return exitCode === 0 ? (JSON.parse(stdout) as T) : undefined;
  }

  async #write(method: string, type: string, path: string, object: object): Promise<boolean> {
    const args = ["--request", method, "--header", `Content-Type: ${type}`, "--data", JSON.stringify(object)];
    return (await this.#kubernetes(path, ["--output", "/dev/null", ...args])).exitCode === 0;
  }

  async #kubernetes(path: string, extraArgs: readonly string[] = []) {
    const args = ["sh", "-c", WITH_ADMIN, "sh", ...curl(`${PKI}/ca.crt`, ADMIN)];
    return this.machine.exec([...args, ...extraArgs, `${this.#endpoint}${path}`]);
  }
}

function curl(caFile: string, certificate: string): readonly string[] {
  return [
    ...["curl", "--silent", "--fail", "--max-time", String(REQUEST_S)],
    ...["--cacert", caFile, "--cert", `${certificate}.crt`, "--key", `${certificate}.key`],
  ];
}
