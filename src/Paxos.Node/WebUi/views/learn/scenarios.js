/** @import { App } from '../../app.js' */
/** @import { Animation } from './run.js' */
import { playgrounds } from './lessons.js';
import { branchOf, Run, textUntil, together, withoutIdleEnd } from './run.js';

/** Lets a node play lessons and the visitor's own runs. Each method returns the runs that are visible in a mode: one, or two side by side. */
export class Scenarios {
  /**
   * @param {App} app
   * @param {AbortSignal} signal
   */
  constructor(app, signal) {
    this.app = app;
    this.signal = signal;
  }

  /**
   * @param {string} name Of a lesson or a playground.
   * @param {string} mode
   */
  lesson(name, mode) {
    const playground = playgrounds.find((item) => item.name === name);
    return Promise.all(queriesOf(mode).map(async (query) => new Run(withoutIdleEnd(await (playground
      ? this.#get(query, { method: 'POST', body: playground.text })
      : this.#get(`/${encodeURIComponent(name)}${query}`))))));
  }

  /**
   * Plays a lesson up to a moment, and then the visitor's lines.
   * @param {Run[]} lesson
   * @param {string} mode
   * @param {number} moment
   * @param {string[]} lines
   */
  branch(lesson, mode, moment, lines) {
    const frames = together(lesson)[moment];
    const step = Math.max(...lesson.map((run, i) => run.frames[frames[i]].step));
    return Promise.all(queriesOf(mode).map(async (query, i) => {
      const body = [textUntil(lesson[i], frames[i]), ...lines].join('\n');
      return branchOf(lesson[i], frames[i], step, await this.#get(query, { method: 'POST', body }));
    }));
  }

  /**
   * @param {string} rest What follows the route's path.
   * @param {RequestInit} [options]
   * @returns {Promise<Animation>}
   */
  async #get(rest, options) {
    return (await this.app.api(`/v1/scenarios${rest}`, { ...options, signal: this.signal })).json();
  }
}

/** @param {string} mode */
function queriesOf(mode) {
  const protocols = mode === 'both' ? ['paxos', 'raft'] : [mode];
  return mode === 'what-if' ? ['?what-if=true'] : protocols.map((name) => name && `?protocol=${encodeURIComponent(name)}`);
}
