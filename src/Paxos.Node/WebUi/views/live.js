import { Fact, poll } from '../knowledge.js';

/** An answer is current until two more should have come. */
const maxAgeMs = 3000;

/**
 * Keeps a fact current by polling. A watch would hold a connection, and a browser has only six for all tabs of one node.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} read
 * @param {(fact: Fact<T>) => void} show Called after each answer, and while the last one ages.
 */
export function live(read, show) {
  /** @type {Fact<T>} */
  const fact = new Fact(maxAgeMs);
  let pending = 0;

  /** Undefined: the fact is not followed. @type {(() => void) | undefined} */
  let stop;

  async function refresh() {
    if (!stop)
      return;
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
    if (pending === 0)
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
