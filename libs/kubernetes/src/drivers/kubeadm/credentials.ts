import type { KubeClient } from "@cluster-os/kube";
import type { JoinCredentials } from "../../credentials.ts";
import type { KubeconfigRequest } from "../../distribution.ts";
import { KubernetesError } from "../../errors.ts";
import { renderClusterConfiguration, renderUploadCertsConfiguration } from "../../render/kubeadm.ts";
import { readSecretsKey, renderBootstrapToken } from "../../render/secrets.ts";
import { PATHS } from "../../settings.ts";
import { kubeadm, type Context } from "../context.ts";
import { execute } from "../host/programs.ts";
import { applyObject, openAdminClient } from "../admin-client.ts";
import { readPlacement } from "./host-setup.ts";
import { installedVersion } from "./version.ts";
import { bootstrapToken, certificateKey, withSecretFile } from "../host/secret-files.ts";

/** How long a node has to join after its credentials are issued, in milliseconds. */
const TOKEN_LIFETIME_MS = 15 * 60_000;

/** The group that kubeadm allows to request node certificates. */
export const BOOTSTRAP_GROUP = "system:bootstrappers:kubeadm:default-node-token";

export async function mintCredentials(
  context: Context,
  role: "server" | "worker",
  signal: AbortSignal,
): Promise<JoinCredentials> {
  const distribution = "kubeadm";
  const api = await openAdminClient(context.host);
  const caCertificate = await readServerFile(context, PATHS.caCertificate);
  const token = await mintBootstrapToken(context, api, { role, group: BOOTSTRAP_GROUP }, signal);
  if (role === "worker") return { distribution, role, token, caCertificate };
  const key = certificateKey(context.rng);
  const configuration = renderUploadCertsConfiguration(
    await installedVersion(context),
    await readPlacement(context),
    key,
  );
  await withSecretFile(context, "upload-certs.yaml", configuration, (path) =>
    kubeadm(
      context,
      "upload-certs",
      ["init", "phase", "upload-certs", "--upload-certs", "--config", path],
      signal,
    ),
  );
  const secretsKey = readSecretsKey(await readServerFile(context, PATHS.secretsEncryption));
  return { distribution, role, token, caCertificate, certificateKey: key, secretsKey };
}

/** Creates a bootstrap token that is valid long enough for one join. */
export async function mintBootstrapToken(
  { rng, clock }: Context,
  api: KubeClient,
  { role, group }: { readonly role: "server" | "worker"; readonly group: string },
  signal: AbortSignal,
): Promise<string> {
  const token = bootstrapToken(rng);
  const expiresAt = clock.wallTime() + TOKEN_LIFETIME_MS;
  await applyObject(
    api,
    renderBootstrapToken({ token, expiresAt, group, description: `one join of a ${role}` }),
    signal,
  );
  return token;
}

export async function issueKubeconfig(
  context: Context,
  request: KubeconfigRequest,
  signal: AbortSignal,
): Promise<void> {
  const { addressPlan } = await readPlacement(context);
  const kubeconfig = await withSecretFile(
    context,
    "cluster.yaml",
    renderClusterConfiguration(await installedVersion(context), addressPlan),
    (path) =>
      execute(
        context,
        "kubeadm",
        [
          ...["kubeconfig", "user", "--config", path, "--client-name", request.commonName],
          ...request.organizations.flatMap((organization) => ["--org", organization]),
          ...["--validity-period", `${request.validityHours}h0m0s`],
        ],
        signal,
      ),
  );
  await context.host.writeFile(request.path, `${kubeconfig}\n`, 0o600);
}

/** Reads a file that every server has. Throws if it is missing. */
export async function readServerFile({ host }: Context, path: string): Promise<string> {
  const content = await host.readFile(path);
  if (content === undefined) throw new KubernetesError(`${path} does not exist: this node is not a server`);
  return content;
}
