/** Released names of exports that were renamed. Only index.ts imports this file. */
export {
  /** @deprecated Use `DesiredFirewall`. */
  type DesiredFirewall as FirewallWish,
} from "./plan-firewall.ts";
export {
  /** @deprecated Use `DesiredPause`. */
  type DesiredPause as PauseWish,
} from "./plan-pause.ts";
export {
  /** @deprecated Use `DesiredRedirect`. */
  type DesiredRedirect as RedirectWish,
} from "./plan-redirect.ts";
export {
  /** @deprecated Use `evaluateRuleset`. */
  evaluateRuleset as judge,
  /** @deprecated Use `FilterDecision`. */
  type FilterDecision as Judgement,
} from "./evaluate.ts";
