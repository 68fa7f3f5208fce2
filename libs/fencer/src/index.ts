/** The fencer's client: extends the program's deadline, stops the program and reads its status. */
export { bootTimeMs, FENCER_TIMEOUT_MS, FencerClient, FencerError } from "./client.ts";
export { FencerStatus } from "./status.ts";
