/** New seeds every day. One commit can pass today and fail tomorrow, so only `make test-full` runs this. */
import { itPassesRuns } from "./runs.ts";

const DAY_MS = 86_400_000;
/** No two days share a seed, and none is among the fixed seeds. */
const SEEDS_PER_DAY = 1_000;

describe("simulation runs pass with today's seeds:", () =>
  itPassesRuns(Math.floor(Date.now() / DAY_MS) * SEEDS_PER_DAY));
