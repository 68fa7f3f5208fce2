/**
 * The two container images of cluster-os-jupyter. Each tag is a hash of the image's inputs, so nodes never run an old one by it.
 * No input depends on the architecture: all nodes of a mixed cluster run one manifest, each with its own variant of the image.
 */
import { cp, readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { execa } from "execa";
import { TARGET } from "../architecture/index.ts";
import { REPOSITORY } from "../deb/args.ts";
import { helm, helmKey } from "../deb/helm.ts";
import { keyOf, keyOfFiles } from "../deb/cache.ts";
import { nodeRuntime, nodeRuntimeKey } from "../deb/node-runtime.ts";
import { runtimeEntries } from "../images/debian-tree.ts";
import { REGISTRY } from "../images/images.ts";
import { stageEntries } from "../images/oci.ts";
import { cacheOf, debianRoot, debianRootKey, SERVER_TREE } from "./debian.ts";
import { cachedLayer, type Layer, type LayeredImage } from "./layered-image.ts";
import { npmClosure } from "./npm-closure.ts";

export interface References {
  readonly notebookImage: string;
  readonly operatorImage: string;
}

/** A number, so that Kubernetes can verify that it is not root. */
const NON_ROOT_USER = "65532:65532";
const LIB = "usr/lib/cluster-os";
const LAYERS = cacheOf("layers");
const SOURCES = [
  "images.ts",
  "layered-image.ts",
  "../images/debian-tree.ts",
  "../images/debian-records.ts",
].map((name) => join(import.meta.dirname, name));

async function notebookKey(): Promise<string> {
  return keyOf(await debianRootKey(), await keyOfFiles(...SOURCES));
}

/** Of Node, Helm and configurable-http-proxy. */
async function runtimeKey(): Promise<string> {
  const manifests = (await proxyPackages()).map((path) =>
    readFile(join(REPOSITORY, path, "package.json"), "utf8"),
  );
  const programs = [await nodeRuntimeKey(), await helmKey()];
  return keyOf(await notebookKey(), ...programs, ...(await Promise.all(manifests)));
}

function proxyPackages(): Promise<readonly string[]> {
  return npmClosure(REPOSITORY, "configurable-http-proxy");
}

/** `app` has the operator's bundle and chart. `treeKey` is an input too, so that a new server tree restarts the hub. */
export async function referencesOf(version: string, app: string, treeKey: string): Promise<References> {
  const operatorKey = keyOf(await runtimeKey(), await keyOfFiles(app), treeKey);
  return {
    notebookImage: `${REGISTRY}/cluster-os/jupyter:${(await notebookKey()).slice(0, 12)}`,
    operatorImage: `${REGISTRY}/cluster-os/jupyterhub-operator:${version}-${operatorKey.slice(0, 12)}`,
  };
}

/** For the hub and for notebook servers. Their pods mount the server tree from the node. */
export async function notebookImage(references: References): Promise<LayeredImage> {
  return {
    reference: references.notebookImage,
    layers: [await cachedLayer(join(LAYERS, "debian"), await notebookKey(), () => debianRoot())],
    config: {
      User: NON_ROOT_USER,
      Env: [`PATH=${SERVER_TREE}/bin:/usr/local/bin:/usr/bin:/bin`, "LANG=C.UTF-8", "SHELL=/bin/bash"],
      Cmd: ["/bin/bash"],
    },
  };
}

/** For the operator and the proxy. It has no shell. */
export async function operatorImage(references: References, app: string): Promise<LayeredImage> {
  const appLayer = await cachedLayer(join(LAYERS, "app"), await keyOfFiles(app, ...SOURCES), async (root) => {
    await cp(app, join(root, LIB), { recursive: true });
    return root;
  });
  return {
    reference: references.operatorImage,
    layers: [await runtimeLayer(), appLayer],
    config: {
      User: NON_ROOT_USER,
      Env: [
        "PATH=/usr/bin",
        "HOME=/tmp",
        `NOTEBOOK_IMAGE=${references.notebookImage}`,
        `OPERATOR_IMAGE=${references.operatorImage}`,
      ],
      WorkingDir: `/${LIB}`,
      Entrypoint: ["/usr/bin/node"],
    },
  };
}

async function runtimeLayer(): Promise<Layer> {
  return cachedLayer(join(LAYERS, "runtime"), await runtimeKey(), async (root) => {
    const node = await nodeRuntime();
    await stageEntries(
      [
        { kind: "file", source: node, destination: "usr/bin/node", mode: 0o755 },
        { kind: "file", source: await helm(TARGET), destination: "usr/bin/helm", mode: 0o755 },
        { kind: "directory", destination: "tmp", mode: 0o1777 },
        ...(await runtimeEntries(await debianRoot(), node)),
      ],
      root,
    );
    // The proxy reads its own package.json and error pages, so it is not bundled.
    for (const path of await proxyPackages()) {
      const filter = (source: string): boolean => basename(source) !== "node_modules";
      await cp(join(REPOSITORY, path), join(root, LIB, path), { recursive: true, filter });
    }
    await execa("chmod", ["--recursive", "u=rwX,go=rX", join(root, LIB)]);
    return root;
  });
}
