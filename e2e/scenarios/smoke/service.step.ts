import { expectServiceAcrossNodes } from "../../support/greeter.ts";

export function service(): void {
  it("a pod reaches a Service on another node by its name", expectServiceAcrossNodes);
}
