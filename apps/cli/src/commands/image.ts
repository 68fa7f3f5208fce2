import {
  digestHex,
  imageSizeText,
  MAX_IMAGE_BYTES,
  MAX_IMPORTED_IMAGES,
  type ImportedImage,
} from "@cluster-os/api";
import { CommandError } from "@cluster-os/std";
import { delay } from "@cluster-os/std/drivers";
import { Server } from "../cluster/server.ts";
import { command, NO_WAIT, OUTPUT, type Command } from "../command-line/command.ts";
import { renderTable } from "../output/table.ts";
import {
  architecturesOf,
  changeImages,
  entriesOf,
  listImages,
  listNodes,
  stateOn,
  withImages,
  type NodeState,
} from "./image/cluster.ts";
import { fullName, readImages } from "./image/read.ts";
import { uploadBlobs } from "./image/upload.ts";

const LEAST_WAIT_MS = 180_000;
/** The throughput of slow WiFi, which determines the extra wait for a large image. */
const BYTES_PER_MS = 2000;

type ImageState = ImportedImage & { readonly nodes: readonly NodeState[] };

const importArchive: Command = command({
  summary: "import a Docker or OCI archive, which may be compressed with gzip or zstd",
  details: ["It replaces images of the same name. Each node takes the variant of its architecture."],
  args: "FILE",
  flags: { "--name NAME": "use this name and tag for the archive's only image", ...NO_WAIT },
  example: "analysis.tar --name analysis:1.0",
  async run({ args: [file], flags }, context) {
    const { stdout, stderr, program } = context;
    const server = await Server.find(context);
    const before = await listImages(server);
    stderr.write(`Checking ${file}\n`);
    const variants = await readImages(file, flags.name, architecturesOf(await listNodes(server)));
    const images = entriesOf(variants);
    // Fails on a full list before anything is copied.
    withImages(before, images);
    await uploadBlobs(file, variants, { host: server.host, program });
    await changeImages(server, (current) => withImages(current, images));
    if (images.some(({ name }) => name.endsWith(":latest")))
      stderr.write(
        "warning: pods pull the tag latest from its registry unless they set imagePullPolicy: IfNotPresent\n",
      );
    stderr.write("The nodes are copying the images; they continue if this command exits\n");
    if (flags["no-wait"]) return;
    const states = await waitForNodes(server, images);
    stdout.write(render(states));
    if (hasState(states, "failed") || hasState(states, "pending"))
      throw new CommandError("some nodes do not have the images yet, and keep trying", {
        hint: `\`${program} image list\` later; a node with an older version of cluster-os needs an upgrade first`,
      });
  },
});

const list: Command = command({
  summary: "show the imported images, and the nodes that lack them",
  flags: OUTPUT,
  async run({ print }, context) {
    const server = await Server.find(context);
    const states = await readStates(server, await listImages(server));
    print(states, render(states));
  },
});

const remove: Command = command({
  summary: "remove an image from all nodes; running containers continue",
  args: "NAME",
  example: "analysis:1.0",
  async run({ args: [word] }, context) {
    const name = fullName(word);
    // The change is recomputed after a conflict, and an attempt without a response may have removed the image
    // by then.
    let wasListed = false;
    await changeImages(await Server.find(context), (images) => {
      const rest = images.filter((one) => one.name !== name);
      wasListed ||= rest.length < images.length;
      if (wasListed) return rest;
      throw new CommandError(`cannot remove ${name}: no imported image has that name`, {
        hint: `${context.program} image list`,
      });
    });
    context.stdout.write(`Removed ${name}\n`);
  },
});

export const image: Command = command({
  summary: "put container images on all nodes, without a registry",
  details: [
    "Run it as root on a server. Nodes that are off or join later copy the images from the others.",
    `A cluster keeps up to ${MAX_IMPORTED_IMAGES} images of up to ${imageSizeText(MAX_IMAGE_BYTES)} each, which garbage collection never deletes.`,
  ],
  commands: { import: importArchive, list, remove },
});

async function waitForNodes(
  server: Server,
  images: readonly ImportedImage[],
): Promise<readonly ImageState[]> {
  const { clock, pollMs } = server.context;
  const end = images.reduce(
    (time, { sizeBytes }) => time + sizeBytes / BYTES_PER_MS,
    clock.now() + LEAST_WAIT_MS,
  );
  for (;;) {
    const states = await readStates(server, images);
    if (!hasState(states, "pending") || clock.now() >= end) return states;
    await delay(4 * pollMs);
  }
}

async function readStates(server: Server, images: readonly ImportedImage[]): Promise<readonly ImageState[]> {
  const nodes = await listNodes(server);
  return images.map((one) => ({ ...one, nodes: nodes.map((node) => stateOn(node, one)) }));
}

function hasState(images: readonly ImageState[], state: NodeState["state"]): boolean {
  return images.some(({ nodes }) => nodes.some((node) => node.state === state));
}

function render(images: readonly ImageState[]): string {
  if (images.length === 0) return "No images are imported\n";
  const rows = images.map(({ name, digest, sizeBytes, nodes }) => [
    name,
    digestHex(digest).slice(0, 12),
    imageSizeText(sizeBytes),
    `${nodes.filter(({ state }) => state === "present").length}/${nodes.length}`,
  ]);
  const notes = images.flatMap(({ name, nodes }) =>
    nodes.flatMap(({ name: node, state, problem }) => {
      const reason =
        problem ?? (state === "down" ? "it is down, and copies the image when it returns" : state);
      return state === "present" ? [] : `${node} lacks ${name}: ${reason}`;
    }),
  );
  return [renderTable(["NAME", "DIGEST", "SIZE", "NODES"], rows).trimEnd(), ...notes, ""].join("\n");
}
