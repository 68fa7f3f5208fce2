import { command, type Command } from "../command-line/command.ts";
import { build } from "./env/build.ts";
import { create, importBundle, remove, retry, update } from "./env/change.ts";
import { list, lock, show } from "./env/inspect.ts";

export const env: Command = command({
  summary: "install conda environments on every node, and update or remove them",
  details: [
    "Run it as root on a server. `build` needs no cluster. Users list the environments with `module avail`.",
    "Progress goes to standard error. Ctrl-C stops the display, but not a build in the cluster.",
  ],
  commands: { create, update, retry, list, show, lock, remove, build, import: importBundle },
});
