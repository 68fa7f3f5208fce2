import { expect } from "chai";
import { TRANSPORTS, type Transport } from "../src/mesh/transports.ts";
import { transportRows, rateOf, type Transfer } from "../src/mesh/rows.ts";

const [PLAIN, KERNEL, KERNEL_WITH_WG] = TRANSPORTS;

describe("the mesh benchmark", () => {
  const at = (transport: Transport, mbits: number, change: Partial<Transfer> = {}): Transfer => ({
    transport,
    bytes: mbits * 125_000,
    ms: 1000,
    busyMs: 500,
    roundTripUs: 40,
    ...change,
  });

  it("reports rates in megabits per second", () => {
    expect(rateOf({ bytes: 125_000_000, ms: 1000 })).to.equal(1000);
  });

  it("has one row per transport, with its medians and its share of the plain veth's rate", () => {
    const transfers = [
      at(PLAIN, 900),
      at(KERNEL, 500),
      at(PLAIN, 1100),
      at(KERNEL, 400, { busyMs: 100, roundTripUs: 90 }),
      at(KERNEL, 450, { busyMs: 900, roundTripUs: 50 }),
    ];
    expect(transportRows(transfers)).to.deep.equal([
      ["plain veth", "1000", "900 - 1100", "100", "4.0", "40"],
      ["WireGuard in the kernel", "450", "400 - 500", "45", "8.0", "50"],
    ]);
  });

  it("separates transports that have the same name", () => {
    const [, , , , userspaceWithWg] = TRANSPORTS;
    expect(KERNEL_WITH_WG.name).to.equal(userspaceWithWg.name);
    expect(transportRows([at(KERNEL_WITH_WG, 100), at(userspaceWithWg, 50)])).to.have.length(2);
  });
});
