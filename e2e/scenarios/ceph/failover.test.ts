import { scenario } from "../../support/scenario.ts";
import { describeSuite } from "./suite.ts";

scenario({ nodes: 0, minutes: 5, diskGib: 12 });

describeSuite("failover");
