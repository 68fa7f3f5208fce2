/** New seeds every day. One commit can pass today and fail tomorrow, so only `make test-full` runs this. */
import { itRunsHistories } from "./histories.ts";

const DAY_MS = 86_400_000;
/** No two days share a seed, and none is among the fixed seeds. */
const SEEDS_PER_DAY = 1_000;

describe("histories end well, today's seeds:", () =>
  itRunsHistories(Math.floor(Date.now() / DAY_MS) * SEEDS_PER_DAY));
