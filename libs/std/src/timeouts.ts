/** Scales timeouts and polling periods by a node's `timeoutScale`. Code states each duration as it suits ordinary hardware. */
export class Timeouts {
  /** For ordinary hardware. */
  static readonly DEFAULT = new Timeouts();

  readonly scale: number;

  constructor(scale = 1) {
    this.scale = scale;
  }

  /** Scales milliseconds. The result is an integer, as timers require. */
  ms(base: number): number {
    return Math.round(base * this.scale);
  }

  /** Scales seconds, and rounds up to whole ones. */
  seconds(base: number): number {
    return Math.ceil(this.ms(base * 1000) / 1000);
  }

  /** Returns a signal that aborts after the scaled time, or with `parent`. */
  signal(baseMs: number, parent?: AbortSignal): AbortSignal {
    const timeout = AbortSignal.timeout(this.ms(baseMs));
    return parent === undefined ? timeout : AbortSignal.any([parent, timeout]);
  }
}
