import type { HubUser } from "@cluster-os/tools/jupyter-client";
import { expect } from "chai";
import { findDamaged, resultOf, sha256, type Checksums } from "../../support/gated-job.ts";
import { addHubUser, reachHub } from "../../support/jupyter.ts";
import { MINUTE_MS } from "../../support/scenario.ts";
import { uniqueName } from "../../support/users.ts";
import type { PowerCluster } from "./cluster.ts";

/** Cuts the power of a notebook's node as soon as its server has responded. Returns the files that are damaged afterwards. */
export async function cutAfterWrite(
  cluster: PowerCluster,
  profile: "pod" | "slurm",
  write: (user: HubUser) => Promise<Checksums>,
): Promise<readonly string[]> {
  const hub = await reachHub(cluster.lab, cluster.first.machine, 8 * MINUTE_MS);
  const user = await addHubUser(hub, uniqueName(profile));
  await cluster.onWorkers(() => user.start(profile));
  const victim = await cluster.waitForValue("the server's node", () =>
    cluster.nodeWith(`--uid=${user.name}`, "--full", "cluster_os_hub.server"),
  );
  expect(victim.name, "the notebook's node").not.to.equal(cluster.first.name);
  const expected = await write(user);
  await victim.machine.kill();

  await cluster.recover();
  const damaged = await findDamaged(cluster.first.machine, expected);
  await cluster.eventually("the server is removed", () => user.stop(), 8 * MINUTE_MS);
  return damaged;
}

export async function saveNotebook(user: HubUser): Promise<Checksums> {
  // With sorted keys and a list of lines, as Jupyter writes it.
  const cells = [
    { cell_type: "raw", id: "result", metadata: {}, source: resultOf(user.name).split(/(?<=\n)/, 500) },
  ];
  const content = { cells, metadata: {}, nbformat: 4, nbformat_minor: 5 };
  await put(user, "saved.ipynb", { type: "notebook", content });
  return { [`/home/${user.name}/saved.ipynb`]: sha256(`${JSON.stringify(content, undefined, 1)}\n`) };
}

/** Uploads in chunks, as JupyterLab does with a large file. */
export async function upload(user: HubUser): Promise<Checksums> {
  const [content, chunks] = [resultOf(user.name), [1, 2, -1]];
  for (const chunk of chunks) await put(user, "uploaded", { type: "file", format: "text", content, chunk });
  return { [`/home/${user.name}/uploaded`]: sha256(content.repeat(chunks.length)) };
}

async function put(user: HubUser, name: string, model: object): Promise<void> {
  const { status, text } = await user.request(`/user/${user.name}/api/contents/${name}`, "PUT", model);
  expect(status, text).to.be.oneOf([200, 201]);
}
