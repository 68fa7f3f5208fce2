import { readFileSync, writeFileSync } from "node:fs";
import { JUPYTERHUB_DEFAULTS, JupyterHubSpec } from "@cluster-os/api";
import { expect } from "chai";
import { hubConfig } from "../src/index.ts";

const SITE = {
  notebookImage: "cluster-os/jupyter:0.1.0",
  accountsUrl: "http://jupyterhub-accounts.cluster-os.svc:8090",
  hubConnectUrl: "http://hub.jupyterhub.svc:8081",
  slurmRestUrl: "http://slurmrestd.cluster-os.svc:6820",
};

/** The Python tests read the same files. */
function expectGolden(name: string, spec: JupyterHubSpec): void {
  const file = new URL(`golden/${name}.json`, import.meta.url);
  const text = `${JSON.stringify(hubConfig(spec, SITE), undefined, 2)}\n`;
  if (process.env["UPDATE_GOLDEN"]) writeFileSync(file, text);
  expect(text, "UPDATE_GOLDEN=1 rewrites the file").to.equal(readFileSync(file, "utf8"));
}

describe("the hub's configuration", () => {
  it("of the default JupyterHub", () => {
    expectGolden("default", JUPYTERHUB_DEFAULTS);
  });

  it("of a JupyterHub with every option", () => {
    const oidc = {
      clientId: "hub",
      clientSecretName: "oidc",
      authorizeUrl: "https://id.example.org/authorize",
      tokenUrl: "https://id.example.org/token",
      userInfoUrl: "https://id.example.org/user",
    };
    const description = `"quoted"\n$(id) {{ .Values }} <b>`;
    const spec = JupyterHubSpec.parse({
      authenticator: { oidc },
      tls: { secretName: "site", hostname: "hub.example.org" },
      culling: { disabled: true },
      profiles: [
        { name: "own", spawner: "kubernetes", image: "example.org/notebook:1", memory: "2Ti", description },
        { name: "gpu", spawner: "slurm", cpus: 8, gpus: 2, partition: "gpu", timeLimit: "1h30m" },
      ],
    });
    expectGolden("full", spec);
    const byEmail = JupyterHubSpec.parse({ authenticator: { oidc: { ...oidc, matchEmail: true } } });
    expect(hubConfig(byEmail, SITE).oidc).to.deep.include({
      matchEmail: true,
      scopes: ["openid", "profile", "email"],
    });
  });

  it("limits a profile without a time limit to the longest time", () => {
    const spec = JupyterHubSpec.parse({
      profiles: [{ name: "a", spawner: "slurm", max: { timeLimit: "2h" } }],
    });
    expect(hubConfig(spec, SITE).profiles[0]).to.include({ timeLimitSeconds: 7200 });
  });

  it("passes on the shards of a SLURM profile without whole GPUs, and rejects others", () => {
    const profile = { name: "a", spawner: "slurm", gpuShards: 2 };
    expect(hubConfig(JupyterHubSpec.parse({ profiles: [profile] }), SITE).profiles[0]).to.include({
      gpuShards: 2,
    });
    for (const change of [{ spawner: "kubernetes" }, { gpus: 1 }, { max: { gpus: 1 } }, { gpuShards: 0 }])
      expect(() => JupyterHubSpec.parse({ profiles: [{ ...profile, ...change }] })).to.throw("gpuShards");
  });

  it("names the field that cannot be converted", () => {
    const spec = { ...JUPYTERHUB_DEFAULTS, culling: { idleTimeout: "soon" } };
    expect(() => hubConfig(spec, SITE)).to.throw(/culling.idleTimeout is "soon"/);
  });
});
