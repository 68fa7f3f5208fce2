export * from "./observed.ts";
export { planAutopilot, desiredVoters } from "./plan.ts";
export * from "./watch.ts";
