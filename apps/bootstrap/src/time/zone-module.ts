import type { ImagesModule } from "../images/module.ts";
import type { Module, ModuleContext } from "../module.ts";
import { TimeZone } from "./zone.ts";

export interface TimeZoneModule extends Module {
  readonly zone: TimeZone;
}

/** Applies `spec.timeZone`, which reaches the workers with the image settings. */
export function timeZoneModule(
  context: ModuleContext,
  { images: { settings } }: { readonly images: ImagesModule },
): TimeZoneModule {
  const zone = new TimeZone(context.settings.runtimeRoot);
  const round = (): Promise<void> => zone.apply(settings.current?.timeZone);
  return { zone, loops: [{ name: "time-zone", triggers: [settings.changed], round }] };
}
