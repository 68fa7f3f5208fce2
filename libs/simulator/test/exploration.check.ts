import { itPassesRuns } from "./histories.ts";

describe("simulation runs pass with fixed seeds:", () => itPassesRuns(1));
