import { NAMESPACE, SETUP_CODE_SECRET } from "@cluster-os/api";
import { expect } from "chai";
import { kubectlJson } from "../../support/cluster-os.ts";
import { addHubUser, NAMESPACE_FLAG, newPassword } from "../../support/jupyter.ts";
import type { LabNode } from "../../support/machines.ts";
import { joinTokens, secretsOf, secretsIn, type Secret } from "../../support/secrets/secrets.ts";
import { uniqueName } from "../../support/users.ts";
import type { JupyterCluster } from "../jupyter/cluster.ts";

const REDACTED_URL = "[redacted]@proxy.example.org";

/** `cluster-os support-bundle` on a server, while all nodes are on. */
export function supportBundle(cluster: JupyterCluster, server: () => LabNode): void {
  const file = `/root/${uniqueName("support")}.tar.gz`;
  const [loggedPassword, userPassword] = [uniqueName("hunter"), newPassword()];
  const run = (...argv: string[]) => server().machine.run(argv);
  const read = (path: string) => run("tar", "-xOf", file, `cluster-os-support/${path}`);

  before("a user logs in, a service logs a password, and root collects the bundle", async () => {
    await addHubUser(cluster.hub, uniqueName("ada"), userPassword);
    const other = cluster.nodes.find(({ name }) => name !== server().name) ?? expect.fail("one node is on");
    // The process stays for a moment, so that journald can find its unit.
    const log = `echo http://ada:${loggedPassword}@proxy.example.org; sleep 3`;
    await other.machine.run(["systemd-run", "--wait", "--unit=cluster-os-log-test", "sh", "-c", log]);
    await run("cluster-os", "support-bundle", file);
  });
  after(() => run("rm", "-f", file));

  it("has every node's status, logs and settings", async () => {
    const missing = (await run("tar", "-tf", file))
      .split("\n")
      .filter((path) => path.endsWith("/missing.txt"));
    expect(missing, missing.length === 0 ? "" : await run("tar", "-xOf", file, ...missing)).to.deep.equal([]);
    expect(await read("cluster/settings.json"))
      .to.contain('"kind": "ClusterConfiguration"')
      .and.contain('"kind": "JupyterHub"');
    for (const { name } of cluster.nodes) {
      for (const part of ["status.txt", "system.txt"])
        expect(await read(`${name}/${part}`), part).to.contain(name);
      for (const part of ["bootstrap", "node-agent", "kubernetes", "slurm"])
        expect(await read(`${name}/${part}.log`), part).to.match(/^\d{4}-\d\d-\d\dT/m);
      expect(JSON.parse(await read(`${name}/config.json`))).to.include({ joinKey: "[redacted]" });
    }
    const podLogs = await Promise.all(cluster.nodes.map(({ name }) => read(`${name}/system-pods.log`)));
    expect(podLogs.join("").match(/(?<=^==> \/var\/log\/pods\/jupyterhub_)[a-z]+/gm)).to.include.members([
      "hub",
      "proxy",
    ]);
  });

  it("has no secret of the nodes or the hub, no user's password, and no password that a service logged", async () => {
    const secrets = await Promise.all([
      ...cluster.nodes.map(({ machine }) => secretsOf(machine)),
      joinTokens(),
      valuesOfSecret("hub", NAMESPACE_FLAG),
      valuesOfSecret(SETUP_CODE_SECRET, `--namespace=${NAMESPACE}`),
    ]);
    const texts = [loggedPassword, userPassword, "PRIVATE KEY", REDACTED_URL].map((name) => ({
      name,
      bytes: Buffer.from(name),
    }));
    expect(secretsIn(await read(""), [...secrets.flat(), ...texts])).to.deep.equal([REDACTED_URL]);
  });
}

async function valuesOfSecret(name: string, namespaceFlag: string): Promise<readonly Secret[]> {
  const { data = {} } = await kubectlJson<{ readonly data?: Record<string, string> }>(
    "get",
    "secret",
    name,
    namespaceFlag,
  );
  return Object.entries(data).map(([key, value]) => ({
    name: `${key} of the Secret ${name}`,
    bytes: Buffer.from(value, "base64"),
  }));
}
