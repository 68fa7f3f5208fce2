import { expect } from "chai";
import { HeldLease, KubeClient, RESOURCES } from "../src/index.ts";
import { FakeApiServer, type Faults } from "./fake/index.ts";

const DURATION_MS = 8000;
const WALL_MS = Date.parse("2026-01-01T00:00:00Z");

/** Delays reads, so that both servers have read the Lease before either writes. */
function slowReads(): Faults {
  return {
    request: (verb) => (verb === "get" ? { kind: "slow", ms: 50 } : undefined),
    watch: () => undefined,
  };
}

describe("the leader Lease", () => {
  async function open(stack: AsyncDisposableStack) {
    const fake = stack.use(await FakeApiServer.start([RESOURCES.lease]));
    const kube = stack.use(new KubeClient(fake.connection));
    const options = {
      kube,
      namespace: "kube-system",
      name: "autopilot",
      durationSeconds: DURATION_MS / 1000,
    };
    const [one, other] = ["n-1", "n-2"].map((holder) => new HeldLease({ ...options, holder }));
    return { fake, one: one!, other: other! };
  }
  /** Tries to acquire or renew the Lease at the given times on that server's own monotonic and wall clocks. */
  const at = (lease: HeldLease, ms: number, wallMs = WALL_MS + ms) => lease.tryHold(ms, wallMs);

  it("stays with its holder while it is renewed, and passes on one full duration after the last observed renewal", async () => {
    await using stack = new AsyncDisposableStack();
    const { one, other } = await open(stack);
    expect(await at(one, 0)).to.equal(true);
    expect(await at(other, 1000)).to.equal(false);
    expect(await at(one, 5000)).to.equal(true);
    expect(await at(other, 5000 + DURATION_MS - 1), "the wait restarts at an observed renewal").to.equal(
      false,
    );
    const seenAt = 5000 + DURATION_MS - 1;
    expect(await at(other, seenAt + DURATION_MS - 1)).to.equal(false);
    expect(await at(other, seenAt + DURATION_MS + 1)).to.equal(true);
    expect(await at(one, seenAt + DURATION_MS + 2), "the previous holder returns").to.equal(false);
  });

  it("is renewed without a read, and recreated after a deletion", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, one } = await open(stack);
    await at(one, 0);
    fake.requests.clear();
    expect(await at(one, 2000)).to.equal(true);
    expect([...fake.requests]).to.deep.equal([["replace", 1]]);
    fake.world.delete("leases", "kube-system/autopilot");
    expect(await at(one, 4000)).to.equal(true);
  });

  it("expires a whole duration after the last renewal, however late a watch delivers older ones", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, one, other } = await open(stack);
    await at(one, 0);
    const older = fake.world.get("leases", "kube-system/autopilot");
    await at(one, 2000);
    expect(await at(other, 2000)).to.equal(false);
    other.observe(older, 9000);
    expect(await at(other, 2000 + DURATION_MS - 1)).to.equal(false);
    expect(await at(other, 2000 + DURATION_MS + 1)).to.equal(true);
  });

  it("is not lost because of a clock that is an hour off", async () => {
    await using stack = new AsyncDisposableStack();
    const { one, other } = await open(stack);
    expect(await at(one, 0, WALL_MS - 3_600_000)).to.equal(true);
    expect(await at(other, 1000, WALL_MS + 3_600_000)).to.equal(false);
    expect(await at(one, 3000, WALL_MS - 3_590_000)).to.equal(true);
    expect(await at(other, 8500, WALL_MS + 3_600_000)).to.equal(false);
  });

  it("has one holder when two servers acquire it concurrently", async () => {
    await using stack = new AsyncDisposableStack();
    const { fake, one, other } = await open(stack);
    const both = () => Promise.all([at(one, 0), at(other, 0)]);
    fake.faults = slowReads();
    expect((await both()).filter(Boolean), "without an existing Lease").to.have.length(1);
    fake.world.mergePatch("leases", "kube-system/autopilot", { spec: { holderIdentity: "" } });
    expect((await both()).filter(Boolean), "with a released Lease").to.have.length(1);
  });

  it("is free immediately after its release, and only its holder can release it", async () => {
    await using stack = new AsyncDisposableStack();
    const { one, other } = await open(stack);
    expect(await at(one, 0)).to.equal(true);
    await other.release();
    expect(await at(other, 1)).to.equal(false);
    await one.release();
    expect(await at(other, 2)).to.equal(true);
  });
});
