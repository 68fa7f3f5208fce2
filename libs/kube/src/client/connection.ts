import { readFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { parse } from "yaml";

/** A client certificate, or a function that returns the bearer token for each call. */
export type Credentials =
  { readonly cert: string; readonly key: string } | { readonly token: () => Promise<string> };

/** The address of an API server and the credentials for it. Certificates and keys are PEM. */
export interface Connection {
  /** For example `https://127.0.0.1:7443`. */
  readonly server: string;
  /** The CA bundle that verifies the server's certificate. Default: the system's trusted CAs. */
  readonly ca?: string | undefined;
  readonly credentials?: Credentials;
  /** The name to verify in the server's certificate, if it differs from the host in `server`. */
  readonly serverName?: string | undefined;
}

export interface ConnectionFiles {
  readonly server: string;
  readonly caFile: string;
  readonly certFile: string;
  readonly keyFile: string;
}

/** Reads the certificates and the key once. Later changes of the files have no effect. */
export async function connectionFromFiles(files: ConnectionFiles): Promise<Connection> {
  const [ca, cert, key] = await Promise.all([
    readFile(files.caFile, "utf8"),
    readFile(files.certFile, "utf8"),
    readFile(files.keyFile, "utf8"),
  ]);
  return { server: files.server, ca, credentials: { cert, key } };
}

const SERVICE_ACCOUNT = "/var/run/secrets/kubernetes.io/serviceaccount";

/** Every API server's certificate contains this name, whichever address the pod connects to. */
const SERVICE_NAME = "kubernetes.default.svc";

/** Returns a connection that uses the pod's service account. The kubelet rotates the token before it expires. */
export async function connectionInCluster(
  environment: Readonly<Record<string, string | undefined>> = process.env,
  directory = SERVICE_ACCOUNT,
): Promise<Connection> {
  const host = environment["KUBERNETES_SERVICE_HOST"];
  const port = environment["KUBERNETES_SERVICE_PORT"];
  if (!host || !port)
    throw new Error(
      "not in a pod: KUBERNETES_SERVICE_HOST and KUBERNETES_SERVICE_PORT are not set; give a kubeconfig instead",
    );
  const ca = await readFile(`${directory}/ca.crt`, "utf8");
  const server = `https://${host.includes(":") ? `[${host}]` : host}:${port}`;
  return { server, ca, serverName: SERVICE_NAME, credentials: { token: tokenOfFile(`${directory}/token`) } };
}

/** Returns a token source that rereads the file when its cached token is a minute old, as client-go does. */
function tokenOfFile(path: string, read = readLocal): () => Promise<string> {
  let token = "";
  let readAt = Number.NEGATIVE_INFINITY;
  return async () => {
    if (performance.now() - readAt > 60_000) {
      token = (await read(path)).trim();
      readAt = performance.now();
    }
    return token;
  };
}

interface Kubeconfig {
  readonly "current-context"?: string;
  readonly contexts?: readonly Named<"context", { readonly cluster: string; readonly user: string }>[];
  readonly clusters?: readonly Named<"cluster", Fields>[];
  readonly users?: readonly Named<"user", Fields>[];
}
type Fields = Readonly<Record<string, unknown>>;
type Named<Section extends string, T> = { readonly name: string } & { readonly [key in Section]: T };

/**
 * Loads `context`, or the current context, from a kubeconfig file. Certificates and tokens can be inline or in referenced
 * files. Throws if the user authenticates with a plugin (exec or auth-provider).
 */
export async function connectionFromKubeconfig(path: string, context?: string): Promise<Connection> {
  return parseKubeconfig(await readFile(path, "utf8"), path, context);
}

type ReadText = (path: string) => Promise<string>;

const readLocal: ReadText = (path) => readFile(path, "utf8");

/**
 * Like {@link connectionFromKubeconfig}, for the `content` that the caller has read from `path`. `read` fetches the files that it
 * refers to.
 */
export async function parseKubeconfig(
  content: string,
  path: string,
  context?: string,
  read = readLocal,
): Promise<Connection> {
  // A pretty error quotes the source, which may be a private key.
  const config = parse(content, { prettyErrors: false }) as Kubeconfig;
  const find = <Section extends string, T>(
    section: Section,
    entries: readonly Named<Section, T>[] | undefined,
    name: string | undefined,
  ): T => {
    const entry = entries?.find((one) => one.name === name);
    if (entry === undefined) throw new Error(`${path} has no ${section} "${name}"`);
    return entry[section];
  };
  const { cluster, user } = find("context", config.contexts, context ?? config["current-context"]);
  const clusterFields = find("cluster", config.clusters, cluster);
  const userFields = find("user", config.users, user);
  const text = (fields: Fields, name: string): Promise<string | undefined> => pemOf(path, fields, name, read);
  if (userFields["exec"] !== undefined || userFields["auth-provider"] !== undefined)
    throw new Error(
      `${path}: user "${user}" authenticates with a plugin; only certificates and tokens are supported`,
    );
  const server = clusterFields["server"] as string;
  const serverName = clusterFields["tls-server-name"] as string | undefined;
  const ca = await text(clusterFields, "certificate-authority");
  const cert = await text(userFields, "client-certificate");
  const key = await text(userFields, "client-key");
  if (cert !== undefined && key !== undefined) return { server, ca, serverName, credentials: { cert, key } };
  const token = userFields["token"] as string | undefined;
  if (token !== undefined)
    return { server, ca, serverName, credentials: { token: () => Promise.resolve(token) } };
  const tokenFile = userFields["tokenFile"] as string | undefined;
  if (tokenFile === undefined)
    throw new Error(`${path}: user "${user}" has neither a certificate with its key nor a token`);
  return {
    server,
    ca,
    serverName,
    credentials: { token: tokenOfFile(resolve(dirname(path), tokenFile), read) },
  };
}

/** Decodes the base64 field `<name>-data`, or reads the file at `<name>`, relative to the kubeconfig. */
async function pemOf(
  path: string,
  fields: Fields,
  name: string,
  read: ReadText,
): Promise<string | undefined> {
  const data = fields[`${name}-data`] as string | undefined;
  if (data !== undefined) return Buffer.from(data, "base64").toString("utf8");
  const file = fields[name] as string | undefined;
  return file === undefined ? undefined : await read(resolve(dirname(path), file));
}
