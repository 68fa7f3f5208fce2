/** A process that gets a termination signal while its child process runs. */
import { onShutdown } from "@cluster-os/std/drivers";
import { execa } from "execa";

const stopping = new AbortController();
onShutdown(() => stopping.abort());
const child = execa("sleep", ["60"], { cancelSignal: stopping.signal, reject: false });
console.log("runs");
await child;
console.log("exited cleanly");
