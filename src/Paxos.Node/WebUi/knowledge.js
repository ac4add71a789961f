/**
 * What the page knows about one question, and since when. A fact is current only while its source answers. A view shows `current` as the
 * truth, and `last` only together with `line()`.
 * @template T
 */
export class Fact {
  /** @type {{ value: T, at: number } | undefined} */
  #answer;

  /** @type {Error | undefined} */
  #failure;

  /** @type {AbortController | undefined} */
  #request;

  #maxAgeMs;

  /** @param {number} [maxAgeMs] For a fact that is polled. An older answer is not current, for example after the tab was hidden. */
  constructor(maxAgeMs = Infinity) {
    this.#maxAgeMs = maxAgeMs;
  }

  /** The last answer, if it still holds. */
  get current() {
    return this.#answer && !this.#failure && Date.now() - this.#answer.at <= this.#maxAgeMs ? this.#answer.value : undefined;
  }

  /** The last answer, however old it is. */
  get last() {
    return this.#answer?.value;
  }

  /** When the last answer came, as by `Date.now`. */
  get at() {
    return this.#answer?.at;
  }

  /** Why the source has not answered since then. */
  get failure() {
    return this.#failure;
  }

  /** @param {T} value */
  learn(value) {
    this.#answer = { value, at: Date.now() };
    this.#failure = undefined;
  }

  /**
   * Records that the source did not answer. If it refused the question (4xx), the last answer is forgotten. 429 refuses only the moment.
   * @param {unknown} error
   */
  fail(error) {
    this.#failure = /** @type {Error} */ (error);
    const { status = 0 } = /** @type {{ status?: number }} */ (error);
    if (status >= 400 && status < 500 && status !== 429)
      this.#answer = undefined;
  }

  /** Begins a new question. An answer to the former one that is still on its way is dropped. */
  forget() {
    this.#request?.abort();
    this.#answer = this.#failure = undefined;
  }

  /**
   * Asks the source, and records its answer or failure. It ends an earlier request, so answers cannot overtake each other.
   * @param {(signal: AbortSignal) => Promise<T>} read
   * @returns {Promise<boolean>} False: a later request or `forget` has ended this one, and nothing was recorded.
   */
  async ask(read) {
    this.#request?.abort();
    const { signal } = this.#request = new AbortController();
    try {
      const value = await read(signal);
      if (!signal.aborted)
        this.learn(value);
    } catch (error) {
      if (!signal.aborted)
        this.fail(error);
    }
    return !signal.aborted;
  }

  /** Returns how old the last answer is and why, as in "As of 12 s ago. No node answers." Empty: it is current, or nothing is known yet. */
  line() {
    if (this.current !== undefined)
      return '';
    return [this.#answer && `As of ${ageOf(Date.now() - this.#answer.at)} ago.`, this.#failure?.message].filter((part) => part).join(' ');
  }
}

/**
 * Runs a task now and then in each interval, while the tab is visible. Two runs never overlap.
 * @param {() => unknown} task
 * @param {number} [intervalMs]
 * @returns {() => void} Ends the polling.
 */
export function poll(task, intervalMs = 1000) {
  let isRunning = false;
  async function run() {
    if (document.hidden || isRunning)
      return;
    isRunning = true;
    try {
      await task();
    } finally {
      isRunning = false;
    }
  }
  const timer = setInterval(run, intervalMs);
  document.addEventListener('visibilitychange', run);
  run();
  return () => {
    clearInterval(timer);
    document.removeEventListener('visibilitychange', run);
  };
}

/** @param {number} ms */
function ageOf(ms) {
  const seconds = Math.max(0, Math.round(ms / 1000));
  return seconds < 120 ? `${seconds} s` : seconds < 7200 ? `${Math.floor(seconds / 60)} min` : `${Math.floor(seconds / 3600)} h`;
}
