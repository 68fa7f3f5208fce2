import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { ambientUses, importsOf } from "./imports.ts";
import { files, read, root } from "./workspace.ts";

type Layer = "base" | "core" | "edge" | "test" | "app";

/** Dependencies point one way: base <- core <- edge <- app. This table gives the reason for each forbidden one. */
const FORBIDDEN: Record<Layer, Partial<Record<Layer, string>>> = {
  base: {
    core: "base has no domain knowledge, so that everything can depend on it",
    edge: "base runs anywhere, so it cannot depend on code that touches the host",
    test: "shipped code must not depend on test infrastructure",
    app: "a library that imports an app cannot be used by another app",
  },
  core: {
    edge: "a core has no side effects: drivers import it and execute its effects, so that it can run in simulated time",
    test: "shipped code must not depend on test infrastructure",
    app: "a library that imports an app cannot be used by another app",
  },
  edge: {
    test: "shipped code must not depend on test infrastructure",
    app: "a library that imports an app cannot be used by another app",
  },
  test: {
    edge: "the simulator runs whole clusters in one process, so it must not do real I/O",
    app: "a library that imports an app cannot be used by another app",
  },
  app: {
    app: "apps communicate over the network and through the Kubernetes API; shared code belongs in a library",
  },
};

/** What cores may not import outside src/drivers/, and why. */
const EFFECTS: readonly { readonly module: RegExp; readonly reason: string }[] = [
  {
    module: /^(node:)?(net|dgram|tls|dns|http|https|http2)(\/.*)?$/,
    reason: "a core returns what to send; its driver owns the socket",
  },
  {
    module: /^(node:)?child_process$|^execa$/,
    reason: "a core returns what to do; its driver runs programs",
  },
  { module: /^(node:)?fs(\/.*)?$/, reason: "a core receives what was read and returns what to write" },
  {
    module: /^(node:)?os$/,
    reason: "a core receives host information as input, because the simulator runs many nodes in one process",
  },
  {
    module: /^(node:)?timers(\/.*)?$/,
    reason: "a core returns its next wake-up time (wakeAt); its driver owns the timer",
  },
  { module: /\/drivers(\/.*)?$/, reason: "a core that imports a driver cannot run in simulated time" },
];
const AMBIENT =
  "the time, randomness and the environment are a core's arguments, so that the same inputs give the same effects";

interface GraphFile {
  readonly graph: {
    readonly nodes: Record<
      string,
      { readonly data: { readonly root: string; readonly tags: readonly string[] } }
    >;
    readonly dependencies: Record<string, readonly { readonly source: string; readonly target: string }[]>;
  };
}

const { nodes, dependencies } = readGraph();
const layerOf = (project: string): Layer => {
  const tags = (nodes[project]?.data.tags ?? []).filter((tag) => tag.startsWith("layer:"));
  expect(tags, `${project} has exactly one layer`).to.have.length(1);
  return tags[0]?.slice("layer:".length) as Layer;
};
/** Edge libraries that, like cores, have side effects only in src/drivers/. Their index exports both parts. */
const SERVICES = ["libs/backup", "libs/netboot"];
const pureDirectories = Object.entries(nodes)
  .filter(([project]) => ["base", "core", "test"].includes(layerOf(project)))
  .map(([, { data }]) => data.root)
  .concat(SERVICES);
/** Entry points in those directories, which nothing imports. */
const PROGRAMS: Readonly<Record<string, string>> = {
  "libs/simulator/src/explore.ts": "runs many simulations, reads its seed and reports their duration",
  "libs/simulator/src/explore-autopilot.ts": "the same for autopilot",
  "libs/simulator/src/explore-fencing.ts": "the same for fencing",
  "libs/simulator/src/explore-merge.ts": "the same for cluster merges",
  "libs/simulator/src/explore-replication.ts": "the same for replication",
  "libs/simulator/src/explore-rotation.ts": "the same for gossip key rotation",
};
const pureSources = files
  .filter((file) => !(file in PROGRAMS) && !SERVICES.some((one) => file === `${one}/src/index.ts`))
  .filter((file) =>
    pureDirectories.some(
      (directory) =>
        file.startsWith(`${directory}/src/`) &&
        !file.startsWith(`${directory}/src/drivers/`) &&
        file.endsWith(".ts"),
    ),
  );

describe("layering", function () {
  // Parsing every source file takes seconds, and much longer on a busy host.
  this.timeout(120_000);

  for (const project of Object.keys(nodes)) {
    it(`${project} imports nothing above it`, () => {
      const layer = layerOf(project);
      const violations = (dependencies[project] ?? [])
        .filter(({ target }) => target in nodes)
        .flatMap(({ target }) => {
          const reason = FORBIDDEN[layer][layerOf(target)];
          if (layer === "edge" && layerOf(target) === "test" && isImportedOnlyByTests(project, target))
            return [];
          return reason === undefined ? [] : [`${project} -> ${target}: ${reason}`];
        });
      expect(violations).to.deep.equal([]);
    });
  }

  it("finds core sources to check", () => {
    expect(pureSources.length).to.be.greaterThan(10);
  });

  it("cores leave sockets, files, processes and timers to their drivers", () => {
    const violations = pureSources.flatMap((file) =>
      importsOf(file, read(file))
        .filter(({ kind }) => kind !== "type")
        .flatMap(({ word, line }) =>
          EFFECTS.filter(({ module }) => module.test(word)).map(
            ({ reason }) => `${file}:${line}: ${word}: ${reason}`,
          ),
        ),
    );
    expect(violations).to.deep.equal([]);
  });

  it("cores receive the time, randomness and their settings as arguments", () => {
    const violations = pureSources.flatMap((file) =>
      ambientUses(file, read(file)).map(({ word, line }) => `${file}:${line}: ${word}: ${AMBIENT}`),
    );
    expect(violations).to.deep.equal([]);
  });

  it("only code that uses Kubernetes loads its client, which costs 40 MB", () => {
    const mayLoad = (file: string, kind: "static" | "lazy"): boolean =>
      file.startsWith("apps/node-agent/") ||
      (kind === "lazy" && /^apps\/(bootstrap|jupyterhub-operator)\//.test(file));
    const violations = files
      .filter((file) => /^(apps|libs)\/.*\.ts$/.test(file))
      .flatMap((file) =>
        importsOf(file, read(file)).flatMap(({ word, kind, line }) =>
          word === "@kubernetes/client-node" && kind !== "type" && !mayLoad(file, kind)
            ? [
                `${file}:${line}: a ${kind} import; bootstrap runs on every node and loads it lazily, on servers`,
              ]
            : [],
        ),
      );
    expect(violations).to.deep.equal([]);
  });
});

describe("the layering test's source scanner", () => {
  const source = `
    import { Socket } from "node:net";
    import type { Server } from "node:net";
    export * from "./drivers/index.ts";
    // setTimeout(() => Date.now())
    const text = "Math.random()";
    const given = new Date(5), now = new Date(), later = setTimeout(() => Math.random(), Date.now());
    const lazy = await import("execa");
  `;

  it("finds imports, by kind", () => {
    expect(importsOf("x.ts", source).map(({ kind, word }) => `${kind} ${word}`)).to.deep.equal([
      "static node:net",
      "type node:net",
      "static ./drivers/index.ts",
      "lazy execa",
    ]);
  });

  it("finds uses of the clock and randomness, but not in comments and strings", () => {
    expect(ambientUses("x.ts", source).map(({ word }) => word)).to.deep.equal([
      "new Date()",
      "setTimeout",
      "Math.random",
      "Date.now",
    ]);
  });
});

/** Whether only the tests of `project` import `target`. The Nx graph does not distinguish tests from shipped code. */
function isImportedOnlyByTests(project: string, target: string): boolean {
  const directory = `${nodes[project]?.data.root}/src/`;
  return !files
    .filter((file) => file.startsWith(directory) && file.endsWith(".ts"))
    .flatMap((file) => importsOf(file, read(file)))
    .some(({ word }) => word === target || word.startsWith(`${target}/`));
}

function readGraph(): GraphFile["graph"] {
  const directory = mkdtempSync(join(tmpdir(), "cluster-os-graph-"));
  try {
    const file = join(directory, "graph.json");
    execFileSync("nx", ["graph", `--file=${file}`], { cwd: root, stdio: "pipe" });
    return (JSON.parse(readFileSync(file, "utf8")) as GraphFile).graph;
  } finally {
    rmSync(directory, { recursive: true });
  }
}
