import {
  digestHex,
  imageSizeText,
  MAX_IMAGE_BYTES,
  MAX_IMPORTED_IMAGES,
  type ImportedImage,
} from "@cluster-os/api";
import { delay } from "@cluster-os/std/drivers";
import { parseFormat, parseWords } from "../arguments.ts";
import { CommandError, type Command, type Context } from "../command.ts";
import { renderTable } from "../output/table.ts";
import { runSubcommand } from "../subcommand.ts";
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
import { Server } from "./kubeconfig/server.ts";

const LEAST_WAIT_MS = 180_000;
/** The throughput of slow WiFi, which determines the extra wait for a large image. */
const BYTES_PER_MS = 2000;

type ImageState = ImportedImage & { readonly nodes: readonly NodeState[] };

const SUBCOMMANDS = new Map([
  ["import", importArchive],
  ["list", list],
  ["remove", remove],
]);

export const image: Command = {
  name: "image",
  usage: "import | list | remove [FILE] [NAME] [--name NAME] [--no-wait] [-o json]",
  summary: "put container images on all nodes, without a registry",
  details: [
    "Run it as root on a server. Nodes that are off or join later copy the images from the others.",
    `A cluster keeps up to ${MAX_IMPORTED_IMAGES} images of up to ${imageSizeText(MAX_IMAGE_BYTES)} each, which garbage collection never deletes.`,
    "",
    "import FILE         import a Docker or OCI archive, which may be compressed with gzip or zstd;",
    "                    replaces images of the same name; each node takes the variant of its architecture",
    "list                show the imported images, and the nodes that lack them",
    "remove NAME         remove an image from all nodes; running containers continue",
    "",
    "--name NAME         import: use this name and tag for the archive's only image",
    "--no-wait           import: do not wait for the nodes that are up",
    "-o, --output json   list: print JSON",
  ],
  run: (args, context) => runSubcommand(SUBCOMMANDS, args, context),
};

async function importArchive(args: readonly string[], context: Context): Promise<void> {
  const { stdout, stderr, program } = context;
  const options = { name: { type: "string" }, "no-wait": { type: "boolean" } } as const;
  const { values, positionals } = parseWords(args, options, { names: ["FILE"] });
  const [file = ""] = positionals;
  const server = await Server.find(context);
  const before = await listImages(server);
  stderr.write(`Checking ${file}\n`);
  const variants = await readImages(file, values.name, architecturesOf(await listNodes(server)));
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
  if (values["no-wait"]) return;
  const states = await waitForNodes(server, images);
  stdout.write(render(states));
  if (hasState(states, "failed") || hasState(states, "pending"))
    throw new CommandError("some nodes do not have the images yet, and keep trying", {
      hint: `\`${program} image list\` later; a node with an older version of cluster-os needs an upgrade first`,
    });
}

async function list(args: readonly string[], context: Context): Promise<void> {
  const format = parseFormat(parseWords(args, { output: { type: "string", short: "o" } }).values.output);
  const server = await Server.find(context);
  const states = await readStates(server, await listImages(server));
  context.stdout.write(format === "json" ? `${JSON.stringify(states, null, 2)}\n` : render(states));
}

async function remove(args: readonly string[], context: Context): Promise<void> {
  const name = fullName(parseWords(args, {}, { names: ["NAME"] }).positionals[0] ?? "");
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
}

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
