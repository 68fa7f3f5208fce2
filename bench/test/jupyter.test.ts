import { expect } from "chai";
import { residentMib } from "../src/jupyter/memory.ts";
import { jupyterRows } from "../src/jupyter/rows.ts";

describe("the JupyterHub benchmark", () => {
  it("takes each ratio within one run", () => {
    const run = (hubS: number, directS: number) => ({
      pod: { hubS, directS },
      job: { hubS: 1, directS: 1 },
      memoryMib: 200,
    });
    expect(jupyterRows([run(6, 4), run(10, 10), run(4, 2)])).to.deep.include([
      "first cell in a pod (times kubectl run)",
      "1.1",
      "1.50, 1.00, 2.00",
      "1.50",
    ]);
  });

  it("counts the hub, the culler and the proxy, and no notebook", () => {
    const processes = [
      " 102400 /usr/lib/cluster-os/jupyter/bin/python -m cluster_os_hub",
      "  10240 /usr/lib/cluster-os/jupyter/bin/python -m jupyterhub_idle_culler --timeout=3600",
      "  51200 /usr/bin/node node_modules/configurable-http-proxy/bin/configurable-http-proxy --port=8000",
      "  99999 /usr/lib/cluster-os/jupyter/bin/python -m cluster_os_hub.singleuser",
    ];
    expect(residentMib(processes.join("\n"))).to.equal(160);
    expect(() => residentMib(processes.slice(1).join("\n"))).to.throw("no process of the hub");
  });
});
