/** @import { Run } from './run.js' */
/** @import { Stage } from './stage.js' */
import { together } from './run.js';

/** How long messages travel at normal speed, in milliseconds. */
const travelMs = 1700;

const stillness = matchMedia('(prefers-reduced-motion: reduce)');

/** Moves one stage, or several side by side, through the moments of their runs. */
export class Player {
  at = 0;
  speed = 1;
  isPlaying = false;

  /** Changes with each command of the visitor, so that an earlier one ends. */
  #command = 0;

  /** @type {number[][]} */
  #moments;

  /**
   * @param {Stage[]} stages
   * @param {() => void} onChange Called when another moment begins, or when the player starts or stops.
   * @param {() => Promise<boolean>} getMore Called at the end. Returns false if nothing more happens, and may throw.
   */
  constructor(stages, onChange, getMore) {
    this.stages = stages;
    this.onChange = onChange;
    this.getMore = getMore;
    this.#moments = together(this.runs);
  }

  get runs() {
    return this.stages.map((stage) => stage.run);
  }

  get last() {
    return this.#moments.length - 1;
  }

  /** The frame of each run that is visible now. */
  get frames() {
    return this.#moments[this.at];
  }

  /**
   * Returns the first moment in which a run shows this frame.
   * @param {number} run
   * @param {number} frame
   */
  momentOf(run, frame) {
    return this.#moments.findIndex((frames) => frames[run] === frame);
  }

  /**
   * Stops at the last moment so far in which a message is on its way. While a step is played, the visitor still sees the messages that
   * arrive in it.
   * @param {number} run
   * @param {number} id
   */
  stopAtMessage(run, id) {
    const at = this.#moments.findLastIndex((frames, moment) => moment <= this.at && this.runs[run].scenes[frames[run]].inFlight.has(id));
    this.seek(at < 0 ? this.at : at);
  }

  /** The runs are longer than before, but begin in the same way. @param {Run[]} runs */
  extend(runs) {
    this.stages.forEach((stage, i) => stage.run = runs[i]);
    this.#moments = together(runs);
  }

  end() {
    this.#command++;
    this.stages.forEach((stage) => stage.end());
  }

  /** @param {number} at */
  seek(at) {
    this.#command++;
    this.isPlaying = false;
    this.#moveTo(at);
  }

  /** @param {number} at */
  #moveTo(at) {
    this.at = Math.min(Math.max(at, 0), this.last);
    this.stages.forEach((stage, i) => stage.show(this.frames[i]));
    this.onChange();
  }

  async forward() {
    const command = ++this.#command;
    this.isPlaying = false;
    this.onChange();
    await this.#next(command);
  }

  /** @param {boolean} [repeats] If the run is over, it begins again. */
  async play(repeats = false) {
    const command = ++this.#command;
    this.isPlaying = true;
    this.onChange();
    try {
      if (repeats && this.at === this.last && !await this.getMore() && command === this.#command)
        this.#moveTo(0);
      while (command === this.#command) {
        const began = performance.now();
        if (!await this.#next(command))
          break;
        const reading = Math.max(...this.runs.map((run, i) => run.readingTime(this.frames[i])));
        await new Promise((resolve) => setTimeout(resolve, Math.max(reading / this.speed - (performance.now() - began), 250)));
      }
    } finally {
      if (command === this.#command)
        this.pause();
    }
  }

  pause() {
    this.#command++;
    this.isPlaying = false;
    this.onChange();
  }

  /**
   * Returns false at the end.
   * @param {number} command
   */
  async #next(command) {
    if (this.at === this.last && !await this.getMore() || command !== this.#command)
      return false;
    const before = this.frames;
    this.at++;
    this.onChange();
    await Promise.all(this.stages.map((stage, i) => {
      const frame = this.frames[i];
      return frame === before[i] || stillness.matches ? stage.show(frame) : stage.play(frame, travelMs / this.speed);
    }));
    return true;
  }
}
