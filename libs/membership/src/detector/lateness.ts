/** A step that came so late or later counts as no later: a machine that slept is not slow. Milliseconds. */
const WORST_STEP_MS = 250;
/** The same of an answer. */
const WORST_ANSWER_MS = 500;
/** Of what is known, how much the last step is. */
const STEP_WEIGHT = 1 / 4;
/** And the last answer: there is one a second at most. */
const ANSWER_WEIGHT = 1 / 2;
/** A round is followed by so many times what it waited for. */
const PAUSES = 4;

/**
 * How late this process gets its time, and how late its pings are answered, as a rule. Where many processes want few cores, what is told at
 * once goes in many small messages, and each costs its receiver time that it does not have either: answers wait in queues, all suspect
 * each other, and have more to tell. That never ends by itself. So who notices lateness tells less often, and more each time (ADR 42).
 */
export class Lateness {
  #stepMs = 0;
  #answerMs = 0;

  /** A step came so long after it was due, in milliseconds. */
  noteStep(lateMs: number): void {
    this.#stepMs += (Math.min(lateMs, WORST_STEP_MS) - this.#stepMs) * STEP_WEIGHT;
  }

  /** A ping was answered after so long, in milliseconds: that is what waits in the queues of both. */
  noteAnswer(roundTripMs: number): void {
    this.#answerMs += (Math.min(roundTripMs, WORST_ANSWER_MS) - this.#answerMs) * ANSWER_WEIGHT;
  }

  /** How much longer than usual to wait before the next round, in milliseconds; two seconds at most. */
  get pauseMs(): number {
    return Math.max(this.#stepMs, this.#answerMs) * PAUSES;
  }
}
