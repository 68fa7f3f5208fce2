import type { Command } from "../command.ts";
import { runSubcommand } from "../subcommand.ts";
import { build } from "./env/build.ts";
import { create, importBundle, remove, retry, update } from "./env/change.ts";
import { list, lock, show } from "./env/inspect.ts";

const SUBCOMMANDS = new Map(
  Object.entries({ create, update, retry, list, show, lock, remove, build, import: importBundle }),
);

export const env: Command = {
  name: "env",
  usage:
    `${[...SUBCOMMANDS.keys()].join(" | ")} [NAME] [-f FILE] [--cuda VERSION] [--kernel] [--no-kernel] ` +
    "[--no-wait] [--wait] [--to FILE] [--lock FILE] [--name NAME] [--replace] [--arch ARCH] [-o json]",
  summary: "install conda environments on every node, and update or remove them",
  details: [
    "Run it as root on a server. `build` needs no cluster. Users list the environments with `module avail`.",
    "Progress goes to standard error. Ctrl-C stops the display, but not a build in the cluster.",
    "Local packages that the file names are sent too, up to 256 MiB, without hidden files and what .gitignore lists.",
    "",
    "create NAME -f FILE   build an environment.yml or requirements.txt and mount it on every node",
    "update NAME           build a new version from -f FILE, or from the same file with the newest packages",
    "retry NAME            repeat a failed build",
    "list                  show all environments",
    "show NAME             show the stage, packages, versions and the full error message",
    "lock NAME[/VERSION]   print the conda packages as an explicit list; with -o json, the full lock with pip's",
    "remove NAME           remove the environment once no job or pod can use it",
    "build NAME -f FILE    build for this computer's architecture and write one file, for a cluster without internet",
    "import FILE           install a file that `build` wrote",
    "",
    "-f, --file FILE       create, update, build: the file, or - for standard input",
    "--cuda VERSION        create, update, build: allow packages for this CUDA version, or none (default)",
    "--no-kernel           create, update, import: offer no notebook kernel; --kernel undoes it",
    "--no-wait             create, update, retry, import: do not wait for the result",
    "--wait                show: follow the build until it finishes",
    "--to FILE             build: the file to write (default: NAME.bundle)",
    "--lock FILE           build: use the output of `lock -o json` instead of solving",
    "--name NAME           import: use another name than the one given to `build`",
    "--replace             import: make it the new version of an existing environment",
    "--arch ARCH           lock: amd64 or arm64 (default: the first that has the version)",
    "-o, --output json     print JSON: the name and the SoftwareEnvironment's status; for `build`, the manifest",
  ],
  run: (args, context) => runSubcommand(SUBCOMMANDS, args, context),
};
