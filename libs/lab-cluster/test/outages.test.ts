import { describeError } from "@cluster-os/std";
import { expect } from "chai";
import { Cluster } from "../src/index.ts";
import { isApiUnavailable, isControllerUnavailable, isRepeatable } from "../src/transient.ts";

const REFUSED = "dial tcp 127.0.0.1:7443: connect: connection refused";

/** The outcome of a call that first fails with these messages. */
function outcomeAfter(outageMs: number, ...messages: string[]): Promise<string> {
  const attempt = (isRepeat: boolean): Promise<string> => {
    const message = messages.shift();
    return message === undefined
      ? Promise.resolve(`repeated: ${isRepeat}`)
      : Promise.reject(new Error(message));
  };
  return new Cluster({ nodes: 1, waits: { outageMs } }, {})
    .retryWhile(isApiUnavailable, attempt, 1)
    .catch(describeError);
}

describe("outages in scenarios", () => {
  it("retries nothing unless outages are tolerated", async () => {
    expect(await outcomeAfter(0, REFUSED)).to.include(REFUSED);
  });

  it("retries only while the API is unavailable", async () => {
    expect(await outcomeAfter(60_000, REFUSED, "no server is ready")).to.equal("repeated: true");
    expect(await outcomeAfter(60_000, REFUSED, "Error from server (NotFound)")).to.include("NotFound");
  });

  it("distinguishes an unavailable slurmctld from a failed job", () => {
    expect(isControllerUnavailable("Unable to contact slurm controller (connect failure)")).to.equal(true);
    expect(isControllerUnavailable("srun: error: task 0: Exited with exit code 1")).to.equal(false);
  });

  it("repeats only requests that may be applied twice", () => {
    const safe = [
      "get pods",
      "wait pod/a --for=condition=Ready",
      "apply --filename=-",
      "patch a b --type=merge",
      "delete a b --ignore-not-found",
    ];
    const unsafe = ["create token a", "exec a -- b", "patch a b --type=json", "delete a b"];
    expect([...safe, ...unsafe].filter((line) => isRepeatable(line.split(" ")))).to.deep.equal(safe);
  });
});
