import { silentLogger } from "@cluster-os/std";
import { expect } from "chai";
import { UnderlayWatch } from "../../src/mesh/underlay-watch.ts";

describe("a node whose underlay addresses change", () => {
  it("nudges every peer once, and only after its addresses changed", async () => {
    let addresses: readonly string[] = ["192.0.2.7", "fe80::7"];
    const nudged: (readonly string[])[] = [];
    const watch = new UnderlayWatch({
      addresses: () => addresses,
      peers: () => ["10.86.0.2", "10.86.0.3"],
      nudge: (peers) => Promise.resolve(void nudged.push(peers)),
      logger: silentLogger,
    });
    const reconcile = async (next: readonly string[]): Promise<number> => {
      addresses = next;
      for (let pass = 0; pass < 2; pass += 1) await watch.round();
      return nudged.length;
    };
    expect(await reconcile(addresses), "at the start").to.equal(0);
    expect(await reconcile(["fe80::7", "192.0.2.7"]), "in another order").to.equal(0);
    expect(await reconcile(["198.51.100.9", "fe80::7"]), "another lease").to.equal(1);
    expect(await reconcile([]), "no cable").to.equal(1);
    expect(await reconcile(["fe80::7"]), "another cable").to.equal(2);
    expect(nudged[0]).to.deep.equal(["10.86.0.2", "10.86.0.3"]);
  });
});
