import { expect } from "chai";
import { QueryCache } from "../src/index.ts";

describe("Remembered", () => {
  const TRUE_MS = 1000;
  let now: number;
  let truth: string;
  let queries: number;
  let memory: QueryCache<string>;
  const query = async (): Promise<string> => {
    queries += 1;
    return truth;
  };

  beforeEach(() => {
    [now, truth, queries] = [0, "one", 0];
    memory = new QueryCache(TRUE_MS, { now: () => now });
  });

  it("caches a result until it expires", async () => {
    await memory.get("q", query);
    [now, truth] = [TRUE_MS - 1, "two"];
    expect([await memory.get("q", query), queries]).to.deep.equal(["one", 1]);
    now = TRUE_MS;
    expect([await memory.get("q", query), queries]).to.deep.equal(["two", 2]);
  });

  it("caches each query separately", async () => {
    await memory.get("q", query);
    truth = "two";
    expect(await memory.get("r", query)).to.equal("two");
  });

  it("does not cache an unstable result", async () => {
    await memory.get("q", query, (result) => result !== "one");
    truth = "two";
    expect(await memory.get("q", query)).to.equal("two");
  });

  it("does not cache a query that was in flight during forget()", async () => {
    const reply = Promise.withResolvers<string>();
    const early = memory.get("q", () => reply.promise);
    memory.forget();
    reply.resolve("one");
    expect(await early).to.equal("one");
    truth = "two";
    expect(await memory.get("q", query)).to.equal("two");
  });
});
