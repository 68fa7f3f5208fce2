import type { HostFacts } from "../src/doctor/facts.ts";

function hub(conditions: Record<string, "True" | "False" | "Unknown">, reason = "Test") {
  const rest = { reason, lastTransitionTime: "2026-01-01T00:00:00Z" };
  const listed = Object.entries(conditions).map(([type, status]) => ({
    type,
    status,
    message: `see ${type}`,
    ...rest,
  }));
  return { jupyterHub: { status: { conditions: listed } } };
}

export const JUPYTER_CASES: readonly { name: string; change: Partial<HostFacts>; expected: string[] }[] = [
  {
    name: "nothing in a healthy JupyterHub without users",
    change: hub({ Ready: "True", Drifted: "False", KubeSpawnerReady: "Unknown" }),
    expected: [],
  },
  {
    name: "a JupyterHub that is down and was edited by hand",
    change: hub({ Ready: "False", Drifted: "True" }),
    expected: ["jupyterhub-not-ready warning: see Ready", "jupyterhub-problem warning: see Drifted"],
  },
  {
    name: "a certificate that expires soon",
    change: hub({ CertificateReady: "True" }, "ExpiresSoon"),
    expected: ["jupyterhub-problem warning: see CertificateReady"],
  },
  {
    name: "a front door whose port is taken, once",
    change: {
      ...hub({ FrontDoorReady: "False" }),
      frontDoorProblems: [{ node: "n-b", message: "port 443 is in use" }],
    },
    expected: ["front-door-problem warning: n-b: port 443 is in use"],
  },
];
