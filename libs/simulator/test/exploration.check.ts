import { itRunsHistories } from "./histories.ts";

describe("histories end well, fixed seeds:", () => itRunsHistories(1));
