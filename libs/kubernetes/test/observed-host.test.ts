import { expect } from "chai";
import { observedHost, type Host } from "../src/drivers/index.ts";

describe("observedHost", () => {
  const { signal } = new AbortController();
  const changes: string[] = [];
  const host = observedHost(
    {
      run: () => Promise.resolve({ exitCode: 0, stdout: "", stderr: "" }),
      writeFile: (_: string, content: string) => Promise.resolve(content === "new"),
      converse: () => Promise.resolve(""),
    } as unknown as Host,
    (change) => changes.push(change),
  );
  const run = (line: string) => {
    const [file = "", ...args] = line.split(" ");
    return host.run({ file, args, timeoutMs: 1 }, signal);
  };
  beforeEach(() => void changes.splice(0));

  it("reports no calls that leave the host unchanged", async () => {
    await run("systemctl start kubelet.service");
    await run("systemctl is-active --quiet kubelet.service");
    await run("iptables -w -t filter -C FORWARD -j ACCEPT");
    await run("ctr -n k8s.io tasks list");
    await host.writeFile("/a", "old", 0o600);
    await host.writeFile("/run/cluster-os/kubeadm/join.yaml", "new", 0o600);
    await host.writeFile("/var/lib/cluster-os/kubernetes/bootstrap.kubeconfig", "new", 0o600);
    await host.converse("/haproxy.sock", "show servers state");
    expect(changes).to.deep.equal([]);
  });

  it("reports changes and unknown commands", async () => {
    await run("systemctl restart kubelet.service");
    await run("iptables -w -t filter -A FORWARD -j ACCEPT");
    await run("whatever comes");
    await host.writeFile("/a", "new", 0o600);
    await host.converse("/haproxy.sock", "disable server several/a");
    expect(changes).to.deep.equal([
      "systemctl restart kubelet.service",
      "iptables -w -t filter -A FORWARD -j ACCEPT",
      "whatever comes",
      "write /a",
      "send to /haproxy.sock: disable server several/a",
    ]);
  });
});
