import { expect } from "chai";
import { QueryCache } from "../src/index.ts";

describe("Remembered", () => {
  const TRUE_MS = 1000;
  let now: number;
  let truth: string;
  let asked: number;
  let memory: QueryCache<string>;
  const ask = async (): Promise<string> => {
    asked += 1;
    return truth;
  };

  beforeEach(() => {
    [now, truth, asked] = [0, "one", 0];
    memory = new QueryCache(TRUE_MS, { now: () => now });
  });

  it("caches a result until it expires", async () => {
    await memory.get("q", ask);
    [now, truth] = [TRUE_MS - 1, "two"];
    expect([await memory.get("q", ask), asked]).to.deep.equal(["one", 1]);
    now = TRUE_MS;
    expect([await memory.get("q", ask), asked]).to.deep.equal(["two", 2]);
  });

  it("caches each query separately", async () => {
    await memory.get("q", ask);
    truth = "two";
    expect(await memory.get("r", ask)).to.equal("two");
  });

  it("does not cache an unstable result", async () => {
    await memory.get("q", ask, (answer) => answer !== "one");
    truth = "two";
    expect(await memory.get("q", ask)).to.equal("two");
  });

  it("does not cache a query that was in flight during forget()", async () => {
    const reply = Promise.withResolvers<string>();
    const early = memory.get("q", () => reply.promise);
    memory.forget();
    reply.resolve("one");
    expect(await early).to.equal("one");
    truth = "two";
    expect(await memory.get("q", ask)).to.equal("two");
  });
});
