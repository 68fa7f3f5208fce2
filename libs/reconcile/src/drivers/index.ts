/** The code that uses timers. Pure cores do not import it. */
export * from "./controller.ts";
export * from "./loop.ts";
