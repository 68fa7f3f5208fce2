import { Timeouts } from "@cluster-os/std";
import { InMemoryWireGuard } from "../src/index.ts";
import { UserspaceWireGuard } from "../src/drivers/index.ts";
import { describeWireGuardDevice } from "./device.contract.ts";
import { publicKeyOf } from "./keys.ts";
import { buildWireGuardGo, Lan, SOCKET_DIRECTORY, reasonToSkip } from "./lan.ts";

describeWireGuardDevice("in memory", () => {
  return Promise.resolve({ device: new InMemoryWireGuard(["cos0"], publicKeyOf), name: "cos0" });
});

const reason = await reasonToSkip();
if (reason !== undefined) it(`WireGuardDevice: wireguard-go is not tested here: ${reason}`);
else {
  let lan: Lan | undefined;
  after(() => lan?.[Symbol.asyncDispose]());
  describeWireGuardDevice("wireguard-go", async () => {
    lan = await Lan.open(1, await buildWireGuardGo());
    // The contract is about results, not speed, so only mocha's timeout ends a request.
    const timeouts = new Timeouts(1000);
    const device = new UserspaceWireGuard({ socketFolder: SOCKET_DIRECTORY, publicKeyOf, timeouts });
    return { device, name: lan.machines[0]?.device ?? "" };
  });
}
