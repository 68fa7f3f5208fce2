/** The observed state of chrony on this node. */
export interface TimeObserved {
  /** The contents of its files; undefined if they do not exist. */
  readonly config: string | undefined;
  readonly sources: string | undefined;
  readonly isRunning: boolean;
}

/** The desired contents of chrony's files on this node. */
export interface DesiredChronyConfig {
  readonly config: string;
  readonly sources: string;
}

export type TimeAction =
  | { readonly kind: "write-config"; readonly text: string }
  | { readonly kind: "write-sources"; readonly text: string }
  /** Starts or restarts chrony, which reads its configuration only at startup. */
  | { readonly kind: "restart" }
  /** Reloads the sources from disk without a restart. */
  | { readonly kind: "reload-sources" };

/** Returns the actions that reach the desired state, in order. `desired` is undefined while there is no source to follow yet. */
export function planTime(
  observed: TimeObserved,
  desired: DesiredChronyConfig | undefined,
): readonly TimeAction[] {
  if (!desired) return [];
  const isConfigNew = observed.config !== desired.config;
  const areSourcesNew = observed.sources !== desired.sources;
  return [
    ...(areSourcesNew ? [{ kind: "write-sources", text: desired.sources } as const] : []),
    ...(isConfigNew ? [{ kind: "write-config", text: desired.config } as const] : []),
    ...(isConfigNew || !observed.isRunning ? [{ kind: "restart" } as const] : []),
    ...(!isConfigNew && observed.isRunning && areSourcesNew ? [{ kind: "reload-sources" } as const] : []),
  ];
}
