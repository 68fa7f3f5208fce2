import { expect } from "chai";
import { waitFor } from "@cluster-os/std/drivers";
import type { ReplicaId, Transport } from "../src/index.ts";

/** Two connected transports, "a" and "b". */
export interface TransportRig extends AsyncDisposable {
  readonly a: Transport;
  readonly b: Transport;
}

interface Received {
  readonly from: ReplicaId;
  readonly bytes: Uint8Array;
}

function recordMessages(transport: Transport): Received[] {
  const received: Received[] = [];
  transport.listen((from, bytes) => void received.push({ from, bytes }));
  return received;
}

/** Defines the contract tests that every transport must pass. Messages can be lost, so the tests resend until one arrives. */
export function describeTransport(name: string, openRig: () => Promise<TransportRig>): void {
  describe(`a transport ${name}`, () => {
    async function sendUntilReceived(send: () => void, received: readonly Received[]): Promise<Received> {
      return waitFor(
        () => {
          if (received.length === 0) send();
          return received[0];
        },
        { what: "a message", timeoutMs: 30_000 },
      );
    }

    it("delivers messages in both directions and identifies the sender", async () => {
      await using rig = await openRig();
      const [atA, atB] = [recordMessages(rig.a), recordMessages(rig.b)];
      const toB = await sendUntilReceived(() => rig.a.send("b", Uint8Array.of(1)), atB);
      const toA = await sendUntilReceived(() => rig.b.send("a", Uint8Array.of(2)), atA);
      expect([toB.from, [...toB.bytes], toA.from, [...toA.bytes]]).to.deep.equal(["a", [1], "b", [2]]);
    }).timeout(60_000);

    it("delivers large messages intact and in order", async () => {
      await using rig = await openRig();
      const received = recordMessages(rig.b);
      await sendUntilReceived(() => rig.a.send("b", Uint8Array.of(9)), received);
      const before = received.length;
      const sizes = [0, 1, 3_000_000, 2, 70_000];
      for (const [at, size] of sizes.entries()) rig.a.send("b", new Uint8Array(size).fill(at));
      await waitFor(() => received.length >= before + sizes.length, {
        what: "all of them",
        timeoutMs: 30_000,
      });
      const got = received.slice(-sizes.length);
      expect(got.map(({ bytes }) => bytes.length)).to.deep.equal(sizes);
      expect(got.every(({ bytes }, at) => bytes.every((byte) => byte === at))).to.equal(true);
    }).timeout(60_000);

    it("does not throw for an unknown replica", async () => {
      await using rig = await openRig();
      rig.a.send("unknown", new Uint8Array(10));
    }).timeout(60_000);

    it("stops calling a disposed listener", async () => {
      await using rig = await openRig();
      const wrong: Received[] = [];
      rig.b.listen((from, bytes) => void wrong.push({ from, bytes }))[Symbol.dispose]();
      await sendUntilReceived(() => rig.a.send("b", Uint8Array.of(1)), recordMessages(rig.b));
      expect(wrong).to.deep.equal([]);
    }).timeout(60_000);
  });
}
