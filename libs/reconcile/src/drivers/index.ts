/** The code that uses timers. Pure cores do not import it. */
export { Controller, type ControllerOptions } from "./controller.ts";
export { Loop, repeat, RESYNC_MS, whenChanged, type LoopOptions, type LoopSpec } from "./loop.ts";
