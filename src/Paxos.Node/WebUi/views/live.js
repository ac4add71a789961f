/** @import { ApiError } from '../app.js' */
import { Fact, poll } from '../knowledge.js';

/** An answer is current until two more should have come. */
const maxAgeMs = 3000;

/** A node logs each refused request, so such a question is repeated less often. */
const afterRefusalMs = 15_000;

/**
 * Keeps a fact current by polling. A watch would hold a connection, and a browser has only six for all tabs of one node.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} read
 * @param {(fact: Fact<T>) => void} show Called after each answer, and while the last one ages.
 */
export function live(read, show) {
  /** @type {Fact<T>} */
  const fact = new Fact(maxAgeMs);
  let [askedAt, pending] = [0, 0];

  /** Undefined: the fact is not followed. @type {(() => void) | undefined} */
  let stop;

  async function refresh() {
    if (!stop)
      return;
    askedAt = Date.now();
    pending++;
    const isRecorded = await fact.ask(read);
    pending--;
    if (isRecorded)
      show(fact);
  }

  function tick() {
    // `poll` calls it at once, but `begin` asks by itself, also in a hidden tab.
    if (!stop)
      return;
    const isRefused = [400, 403].includes(/** @type {ApiError | undefined} */ (fact.failure)?.status ?? 0);
    if (pending === 0 && !(isRefused && Date.now() - askedAt < afterRefusalMs))
      refresh();
    show(fact);
  }

  function end() {
    stop?.();
    stop = undefined;
    fact.forget();
  }

  return {
    fact,
    refresh,
    end,

    /** Begins to ask, and forgets the answer to an earlier question. */
    begin() {
      end();
      stop = poll(tick);
      refresh();
      show(fact);
    },
  };
}
