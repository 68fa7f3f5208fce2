/**
 * Runs the contract suite against kernel WireGuard, in its own network namespace. Once bundled by bundle.ts,
 * it needs only Node, root and iproute2.
 *
 *     node contract.js
 */
import { describeWireGuardDevice } from "@cluster-os/mesh/contract";
import { IpLink } from "@cluster-os/mesh/drivers";
import Mocha from "mocha";
import { KernelWireGuard } from "../../src/index.ts";
import { inNamespace, ip } from "./namespace.ts";

await inNamespace(async () => {
  // An emulated kernel takes 15 s to remove a thousand peers.
  const mocha = new Mocha({ reporter: "spec", color: false, timeout: 120_000 });
  mocha.suite.emit("pre-require", globalThis, "", mocha);
  describeWireGuardDevice("the kernel's WireGuard", async () => {
    await new IpLink().addWireGuard("cos0");
    ip("link", "set", "cos0", "up");
    return { device: new KernelWireGuard(), name: "cos0" };
  });
  mocha.run((failureCount) => {
    process.exitCode = failureCount === 0 ? 0 : 1;
  });
});
