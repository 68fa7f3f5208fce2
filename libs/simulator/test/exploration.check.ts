import { itPassesRuns } from "./runs.ts";

describe("simulation runs pass with fixed seeds:", () => itPassesRuns(1));
