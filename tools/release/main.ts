/** Collects the build outputs into dist/release: `[SIGNING_KEY=FILE] node tools/release/main.ts`. See README.md. */
import { join, resolve } from "node:path";
import { execa, ExecaError } from "execa";
import { REPOSITORY } from "../deb/args.ts";
import { ReleaseError } from "./error.ts";
import { otherKubernetesMinors, pinWarnings, readPins } from "./pins.ts";
import { release } from "./release.ts";
import { CHECKSUMS, fingerprintOf, VERIFY_ARGUMENTS } from "./sign.ts";

if (process.argv.length > 2) {
  console.error("usage: [DEBIAN=1] [ALL_KUBERNETES=1] [SIGNING_KEY=FILE] node tools/release/main.ts");
  process.exit(2);
}

// `make test-full` sets this, so that it never replaces a release that is to be published.
const name = process.env["CLUSTER_OS_RELEASE_NAME"] || "release";
if (!/^([\w-]+-)?release$/.test(name)) {
  console.error(
    `CLUSTER_OS_RELEASE_NAME is "${name}". Unset it, or name a directory of dist/ such as test-release.`,
  );
  process.exit(2);
}

// The default handlers would exit without removing the temporary directory.
const stop = new AbortController();
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => stop.abort());

try {
  const signingKey = process.env["SIGNING_KEY"] ? resolve(process.env["SIGNING_KEY"]) : undefined;
  // Child processes do not need it.
  delete process.env["SIGNING_KEY"];
  const fingerprint = signingKey === undefined ? undefined : await fingerprintOf(signingKey);
  const debian = process.env["DEBIAN"] === "1";
  const warnings = pinWarnings(readPins(REPOSITORY), Date.now());
  await release({
    repository: REPOSITORY,
    name,
    signingKey,
    debian,
    buildPackages: async (...args) => void (await buildPackages(...args)),
    kubernetes: {
      minors: process.env["ALL_KUBERNETES"] === "1" ? otherKubernetesMinors(REPOSITORY) : [],
      build: (minor, ...rest) => buildPackages([`--kubernetes=${minor}`, "cluster-os-kubernetes"], ...rest),
    },
    log: console.log,
    signal: stop.signal,
  });
  console.log(`The release is in dist/${name}. To check it there:\n  sha256sum --check ${CHECKSUMS}`);
  console.log(
    fingerprint === undefined
      ? "It is not signed. To sign it: make release SIGNING_KEY=FILE"
      : `  ssh-keygen ${VERIFY_ARGUMENTS.join(" ")} < ${CHECKSUMS}\nIt is signed with the key ${fingerprint}.`,
  );
  for (const warning of warnings) console.warn(warning);
} catch (error) {
  console.error(describe(error));
  console.error(`dist/${name} was not changed.`);
  process.exitCode = 1;
}

/** Packages are cached by their inputs, so this takes seconds if they are up to date. Returns their paths, one per line. */
async function buildPackages(names: readonly string[], out: string, architecture: string): Promise<string> {
  const args = [join(REPOSITORY, "tools/deb/build.ts"), "--out", out, ...names];
  const { stdout } = await execa(process.execPath, args, {
    cwd: REPOSITORY,
    env: { CLUSTER_OS_ARCH: architecture },
    cancelSignal: stop.signal,
  });
  return stdout;
}

function describe(error: unknown): unknown {
  if (stop.signal.aborted) return "Interrupted.";
  if (error instanceof ExecaError && error.code === "ENOENT") {
    return `${error.command.split(" ")[0]} is not installed. Run: make install-prereqs`;
  }
  return error instanceof ReleaseError || error instanceof ExecaError ? error.message : error;
}
