import { once } from "node:events";
import { createServer } from "node:net";
import { expect } from "chai";
import { cachedSshFacts } from "../src/drivers/index.ts";

const FACTS = { effective: "port 22", configuration: "", sockets: "", waiting: "" };

describe("cachedSshFacts", () => {
  it("queries again only after a change, after an hour, or after an incomplete result", async () => {
    let [now, key, reads] = [0, "a", 0];
    let waiting: string | undefined = "";
    const facts = cachedSshFacts(
      { now: () => now },
      {
        read: async () => ({ ...FACTS, waiting, effective: `port ${++reads}` }),
        fingerprint: async () => key,
      },
    );
    const twice = async () => [(await facts()).effective, (await facts()).effective];
    expect(await twice()).to.deep.equal(["port 1", "port 1"]);
    key = "b";
    expect(await twice()).to.deep.equal(["port 2", "port 2"]);
    now += 3_600_000;
    expect(await twice()).to.deep.equal(["port 3", "port 3"]);
    [key, waiting] = ["c", undefined];
    expect(await twice()).to.deep.equal(["port 4", "port 5"]);
  });

  it("notices a new listening socket", async () => {
    let reads = 0;
    const facts = cachedSshFacts(
      { now: () => 0 },
      { read: async () => ({ ...FACTS, effective: `port ${++reads}` }) },
    );
    await facts();
    await using server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    expect((await facts()).effective).to.equal("port 2");
  });
});
