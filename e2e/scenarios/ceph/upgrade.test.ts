import { scenario } from "../../support/scenario.ts";
import { describeSuite } from "./suite.ts";

scenario({ nodes: 0, minutes: 10, diskGib: 16 });

describeSuite("upgrade");
