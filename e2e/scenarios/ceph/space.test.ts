import { scenario } from "../../support/scenario.ts";
import { describeSuite } from "./suite.ts";

scenario({ nodes: 0, minutes: 4, diskGib: 8 });

describeSuite("space");
