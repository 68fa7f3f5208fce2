import { LAN } from "@cluster-os/lab";
import { expect } from "chai";
import { patch } from "../../support/cluster-os.ts";
import { waitForStage, waitForVersion } from "../../support/environments.ts";
import type { EnvironmentsCluster } from "./cluster.ts";
import { applyEnvironment, TinyEnvironment } from "./tiny-environment.ts";

/** A port of the lab's router on which nothing listens. */
const CLOSED = `${LAN.router}:81`;

/** Each fault, the text that the status must contain, and a function that requests a version 2 with that fault. */
const FAULTS: readonly (readonly [string, string, (tiny: TinyEnvironment) => Promise<void>])[] = [
  [
    "a spec that cannot be solved",
    "No candidates were found for greeter",
    (tiny) => applyEnvironment(tiny.name, tiny.file(2)),
  ],
  [
    "a channel that does not respond",
    CLOSED,
    (tiny) => applyEnvironment(tiny.name, tiny.file(2, `http://${CLOSED}/channel`)),
  ],
  [
    "a wrong checksum",
    "checksum",
    (tiny) => tiny.request({ version: 2, claimed: { sha256: "0".repeat(64) } }),
  ],
  [
    "a failing post-link script",
    "no licence file",
    (tiny) => tiny.request({ version: 2, postLink: "echo no licence file >&2; exit 3" }),
  ],
  ["a download above the limit", "limit", (tiny) => tiny.request({ version: 2, claimed: { size: 2 ** 40 } })],
];

export function buildFaults(cluster: EnvironmentsCluster): void {
  for (const [fault, explanation, cause] of FAULTS) {
    it(`${fault} is explained, the old version keeps working, and a retry succeeds`, async () => {
      const tiny = new TinyEnvironment(cluster);
      const old = await tiny.deploy(1);
      await cause(tiny);
      const { message, id } = await waitForStage(tiny.name, ["Retrying", "Failed"]);
      expect(message).to.include(explanation);
      expect(id).to.equal(old);
      await tiny.expectDefault(1);

      await tiny.publish({ version: 2 });
      await patch("softwareenvironment", tiny.name, { spec: { file: tiny.file(2), revision: 1 } });
      await waitForVersion(tiny.name);
      await tiny.expectDefault(2);
    });
  }
}
