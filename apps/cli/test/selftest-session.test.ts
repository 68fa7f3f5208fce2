import { NAMESPACE } from "@cluster-os/api";
import { CommandError, Timeouts } from "@cluster-os/std";
import { systemClock, waitFor } from "@cluster-os/std/drivers";
import { findHyperkube, startApiServer, type ApiServer } from "@cluster-os/tools/api-server";
import { requireKubectlSuccess } from "@cluster-os/tools/cluster";
import { expect } from "chai";
import type { Context } from "../src/cluster/context.ts";
import { Server } from "../src/cluster/server.ts";
import { claim, NAME } from "../src/commands/selftest/objects.ts";
import { withSession, type Session } from "../src/commands/selftest/session.ts";
import { directly } from "./real-api.ts";
import { FakeMachine } from "./support.ts";

const FOREVER = new Promise<never>(() => {});

describe("the self-test's lock and clean-up, on a real API server", function () {
  this.timeout(400_000);
  let api: ApiServer;
  let host: FakeMachine;
  let notices: string;

  const kubectl = async (line: string): Promise<string> => {
    const result = await api.kubectl([...line.split(" "), `--namespace=${NAMESPACE}`]);
    requireKubectlSuccess(result);
    return result.stdout.trim();
  };
  const owners = () => kubectl("get jobs --output=name");
  const start = <T>(
    work: (session: Session) => Promise<T>,
    signal = new AbortController().signal,
    pollMs = 10,
  ): Promise<T> => {
    const stderr = { write: (text: string) => void (notices += text) };
    const context = { clock: systemClock, pollMs, program: "cluster-os", stderr } as Context;
    return withSession(new Server(host, context), Timeouts.DEFAULT, signal, work);
  };
  const errorOf = (running: Promise<unknown>): Promise<string> => running.then(() => "no error", String);

  before(async function () {
    const found = await findHyperkube();
    if ("missing" in found) {
      console.log(`      skipped: ${found.missing}`);
      return this.skip();
    }
    api = await startApiServer(found.path);
    await kubectl(`create namespace ${NAMESPACE}`);
  });
  beforeEach(() => {
    host = Object.assign(new FakeMachine(1), { kubernetes: directly(api) });
    notices = "";
  });
  after(() => api?.[Symbol.asyncDispose]());

  it("cancels only its own jobs, before and after, and deletes the owner after an error", async () => {
    expect(await errorOf(start(() => Promise.reject(new Error("broken"))))).to.contain("broken");
    expect(host.ran.map((line) => line.replace(/.* scancel/, ""))).to.deep.equal(
      Array(2).fill(` --user=root --name=${NAME}`),
    );
    expect(await owners()).to.equal("");
  });

  it("cleans up when it is interrupted while a check hangs, and starts nothing afterwards", async () => {
    const interrupt = new AbortController();
    const started = Promise.withResolvers<Session>();
    const running = errorOf(start((session) => (started.resolve(session), FOREVER), interrupt.signal));
    const session = await started.promise;
    interrupt.abort(new CommandError("interrupted"));
    expect(await running).to.contain("interrupted");
    expect(await errorOf(session.run(1, ["srun"]))).to.contain("interrupted");
    expect(host.ran.at(-1)).to.contain("scancel");
    expect(await owners()).to.equal("");
  });

  it("lets its claim bind before it deletes the owner", async () => {
    let binding: Promise<string> | undefined;
    await start(
      async ({ uid }) => {
        const object = claim(uid);
        requireKubectlSuccess(await api.kubectl(["create", "--filename=-"], { input: object }));
        const bind = `patch pvc ${object.metadata.name} --patch={"spec":{"volumeName":"pvc-1"}}`;
        binding = owners().then((seen) => kubectl(bind).then(() => seen));
      },
      undefined,
      500,
    );
    expect(await binding).to.equal(`job.batch/${NAME}`);
    expect(await owners()).to.equal("");
  });

  it("extends the deadline of its owner, and stops if the owner is deleted", async () => {
    const running = start(async () => {
      const read = async () =>
        Number(await kubectl(`get job ${NAME} --output=jsonpath={.spec.activeDeadlineSeconds}`));
      await waitFor(async () => (await read()) > 60, { what: "a later deadline", timeoutMs: 60_000 });
      await kubectl(`delete job ${NAME}`);
      return FOREVER;
    });
    expect(await errorOf(running)).to.contain("objects were deleted");
  });

  it("lets a second test wait, without touching the first one's jobs", async () => {
    const [started, mayEnd] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const first = start(({ uid }) => (started.resolve(), mayEnd.promise.then(() => uid)));
    await started.promise;
    const second = start(({ uid }) => Promise.resolve(uid));
    await waitFor(() => notices.includes("another self-test"), { what: "the notice", timeoutMs: 60_000 });
    expect(host.ran).to.have.length(1);
    mayEnd.resolve();
    expect(await second).not.to.equal(await first);
    expect(await owners()).to.equal("");
  });
});
