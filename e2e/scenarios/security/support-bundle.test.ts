import { expect } from "chai";
import { endLab, MINUTE_MS } from "../../support/scenario.ts";
import { joinTokens, secretsOf, toldIn } from "../../support/secrets/secrets.ts";
import { uniqueName } from "../../support/users.ts";
import { StorageCluster } from "../storage/cluster.ts";

describe("cluster-os support-bundle on a server", function () {
  this.timeout(5 * MINUTE_MS);
  const cluster = new StorageCluster();
  const [file, password] = [`/root/${uniqueName("support")}.tar.gz`, uniqueName("hunter")];
  const run = (...argv: string[]) => cluster.three()[0].machine.run(argv);
  const read = (path: string) => run("tar", "-xOf", file, `cluster-os-support/${path}`);

  before(async function () {
    this.timeout(20 * MINUTE_MS);
    await cluster.boot();
    await cluster.becomeHealthy();
    // The process stays for a moment, so that journald can find its unit.
    const log = `echo http://ada:${password}@proxy.example.org; sleep 3`;
    await cluster
      .three()[1]
      .machine.run(["systemd-run", "--wait", "--unit=cluster-os-log-test", "sh", "-c", log]);
    await run("cluster-os", "support-bundle", file);
  });
  after(() => run("rm", "-f", file));
  after(endLab);

  it("has every node's status, logs and settings", async () => {
    expect(await run("tar", "-tf", file)).not.to.contain("missing.txt");
    expect(await read("cluster/settings.json")).to.contain('"kind": "ClusterConfiguration"');
    for (const { name } of cluster.nodes) {
      for (const part of ["status.txt", "system.txt"])
        expect(await read(`${name}/${part}`), part).to.contain(name);
      for (const part of ["bootstrap", "node-agent", "kubernetes", "slurm"])
        expect(await read(`${name}/${part}.log`), part).to.match(/^\d{4}-\d\d-\d\dT/m);
      expect(JSON.parse(await read(`${name}/config.json`))).to.include({ joinKey: "[redacted]" });
    }
  });

  it("has none of the cluster's secrets, nor a password that a service logged", async () => {
    const secrets = (await Promise.all([...cluster.machines.map(secretsOf), joinTokens()])).flat();
    const texts = [password, "PRIVATE KEY", "[redacted]@proxy.example.org"].map((name) => ({
      name,
      bytes: Buffer.from(name),
    }));
    expect(toldIn(await read(""), [...secrets, ...texts])).to.deep.equal(["[redacted]@proxy.example.org"]);
  });
});
