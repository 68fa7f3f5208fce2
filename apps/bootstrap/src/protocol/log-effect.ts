import { ringKeyNumber } from "@cluster-os/admission";
import { describeDiagnostic } from "@cluster-os/formation";
import { nodeName } from "@cluster-os/identity";
import type { DaemonOptions } from "../daemon-options.ts";
import type { OuterEffect } from "./driver.ts";

/** Each is logged once per member. The counters in `status` show how often it happened. */
const MISCONDUCT = {
  news: "dropped gossip from a member: its updates about other members have invalid signatures",
  fact: "dropped a record from a member: its signature is invalid",
  forged: "dropped forged messages that claim to come from this member",
} as const;

/** Logs a protocol event, and records the startup step that it completes. */
export function logEffect(
  effect: OuterEffect,
  { logger, steps }: Pick<DaemonOptions, "logger" | "steps">,
): void {
  switch (effect.kind) {
    case "admitted":
      steps.reach("admitted");
      return logger.info("this node was admitted to the cluster", {
        clusterId: effect.clusterId,
        index: effect.index,
        isFounder: effect.isFounder,
      });
    case "epoch":
      return logger.info("chose the node that initializes Kubernetes", {
        epoch: effect.epoch,
        initialiser: effect.initialiser,
      });
    case "established":
      steps.reach("established");
      return logger.info("the cluster is established", { epoch: effect.established.epoch });
    case "member-changed":
      return logger.info("a member's state changed", {
        node: nodeName(effect.member.nodeId),
        status: effect.member.status,
        was: effect.previous,
      });
    case "ring-key":
      return logger.info("the ring key changed", {
        newest: ringKeyNumber(effect.ringKey.newest),
        stage: effect.ringKey.stage,
        isHeld: effect.ringKey.held >= effect.ringKey.newest,
      });
    case "diagnostic":
      return logger.warn(describeDiagnostic(effect.diagnostic), { diagnostic: effect.diagnostic.kind });
    case "misconduct":
      return logger.warn(MISCONDUCT[effect.what], { node: nodeName(effect.nodeId), from: effect.from });
    case "application":
    case "fact-learned":
    case "message":
      return;
    default:
      effect satisfies never;
  }
}
