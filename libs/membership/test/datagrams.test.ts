import { Socket } from "node:dgram";
import { mock } from "node:test";
import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { Datagrams } from "../src/drivers/datagrams.ts";
import { NetworkErrorLog } from "../src/drivers/network-error-log.ts";

describe("IPv4 multicast", () => {
  afterEach(() => mock.restoreAll());

  it("is set up again when an address moves to a VLAN, and only then", async () => {
    const spies = (["addMembership", "setMulticastInterface"] as const).map((name) =>
      mock.method(Socket.prototype, name),
    );
    const errorLog = new NetworkErrorLog(silentLogger);
    await using datagrams = await Datagrams.open({ port: 0, errorLog, onDatagram: () => undefined });
    const addresses = [{ address: "127.0.0.1", family: "IPv4", cidr: "127.0.0.1/8" }] as const;
    for (const [name, calls] of [
      ["eth0", 1],
      ["eth0", 1],
      ["vlan20-abcdef", 2],
    ] as const) {
      await datagrams.use([{ name, addresses }]);
      for (const spy of spies) expect(spy.mock.callCount(), name).to.equal(calls);
    }
  });
});
