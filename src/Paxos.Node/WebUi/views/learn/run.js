/**
 * What the server returns for a scenario. The server has run the real protocol and has written all texts, so this page needs to know nothing
 * about Paxos or Raft.
 * @typedef {{ name: string, value?: string, ballot?: string }} Fact
 * @typedef {{ slot: number, ballot?: string, text: string, isChosen: boolean, isApplied: boolean }} Slot
 * @typedef {{ id: string, isUp: boolean, standing?: string, memory: Fact[], disk: Fact[], writing: string[], log: Slot[] }} Picture
 * @typedef {{ id: number, from: string, to: string, label: string, ballot?: string, value?: string, text: string, selector: string }} Message
 * @typedef {object} Frame
 * @property {number} step
 * @property {string} line
 * @property {string[]} comments
 * @property {string[]} sentences
 * @property {number[]} arrived
 * @property {number[]} lost
 * @property {number[]} delayed
 * @property {Message[]} sent
 * @property {Picture[]} nodes Only the nodes that have changed.
 * @property {Fact} [chosen]
 * @property {string[]} majority
 * @property {string[][]} cut
 * @property {boolean} isIdle
 * @property {string} [broken]
 * @typedef {object} Animation
 * @property {string} title
 * @property {string[]} introduction
 * @property {string} [protocol]
 * @property {{ id: string, votes: boolean }[]} nodes
 * @property {string[]} steps
 * @property {Frame[]} frames
 * @property {string} [result] Only a visitor's run has it.
 */

/**
 * Everything that is visible after a frame.
 * @typedef {{ nodes: Map<string, Picture>, inFlight: Map<number, Message> }} Scene
 */

/** The number of colours for ballots and terms, in the style sheet. */
const tones = 6;

/** An animation, and what each of its frames looks like. */
export class Run {
  /** @type {Scene[]} */
  scenes = [];

  /** When each message left, and when it arrived or was lost. @type {Map<number, { message: Message, left: number, ended?: number, isLost?: boolean }>} */
  flights = new Map();

  /** @type {Map<string, number>} */
  #tones = new Map();

  /** @param {Animation} animation */
  constructor(animation) {
    this.animation = animation;
    /** @type {Scene} */
    let scene = { nodes: new Map(), inFlight: new Map() };
    animation.frames.forEach((frame, at) => {
      scene = { nodes: new Map(scene.nodes), inFlight: new Map(scene.inFlight) };
      frame.nodes.forEach((node) => scene.nodes.set(node.id, node));
      for (const message of frame.sent) {
        scene.inFlight.set(message.id, message);
        this.flights.set(message.id, { message, left: at });
        if (message.ballot && !this.#tones.has(message.ballot))
          this.#tones.set(message.ballot, this.#tones.size % tones);
      }
      for (const [ids, isLost] of /** @type {[number[], boolean][]} */ ([[frame.arrived, false], [frame.lost, true]])) {
        for (const id of ids) {
          scene.inFlight.delete(id);
          Object.assign(/** @type {object} */ (this.flights.get(id)), { ended: at, isLost });
        }
      }
      this.scenes.push(scene);
    });
  }

  get frames() {
    return this.animation.frames;
  }

  get last() {
    return this.frames.length - 1;
  }

  /**
   * Returns the class with the colour of a ballot or term.
   * @param {string} [ballot]
   */
  toneOf(ballot) {
    const tone = ballot === undefined ? undefined : this.#tones.get(ballot);
    return tone === undefined ? 'tone' : `tone tone-${tone}`;
  }

  /** @param {string} text */
  isBallot(text) {
    return this.#tones.has(text);
  }

  /**
   * Returns how long a reader needs for a frame, in milliseconds.
   * @param {number} at
   */
  readingTime(at) {
    const { comments, sentences } = this.frames[at];
    return 900 + 40 * [...comments, ...sentences].join(' ').length;
  }
}

/**
 * Runs of the same steps take different numbers of frames with different protocols. Returns the frames that belong together, so that no run
 * begins a step before the others have ended the last one.
 * @param {Run[]} runs
 * @returns {number[][]} For each moment, the frame of each run.
 */
export function together(runs) {
  const moments = [];
  const now = runs.map(() => 0);
  const lastStep = Math.max(...runs.map((run) => run.frames[run.last].step));
  for (let step = 0; step <= lastStep; step++) {
    const frames = runs.map((run) => run.frames.flatMap((frame, at) => frame.step === step ? [at] : []));
    const length = Math.max(...frames.map((each) => each.length));
    for (let i = 0; i < length; i++) {
      frames.forEach((each, run) => now[run] = each[i] ?? now[run]);
      moments.push([...now]);
    }
  }
  return moments;
}

/**
 * Returns the paragraphs of the introduction. A line that does not end a sentence goes on in the next one.
 * @param {Animation} animation
 */
export function introductionOf({ introduction }) {
  const text = introduction.join('\n');
  return text ? text.split(/(?<=[.?!])\n/).map((paragraph) => paragraph.replaceAll('\n', ' ')) : [];
}

/**
 * Removes the frames at the end in which nothing happened.
 * @param {Animation} animation
 * @returns {Animation}
 */
export function withoutIdleEnd(animation) {
  const last = animation.frames.findLastIndex((frame) => !frame.isIdle);
  return { ...animation, frames: animation.frames.slice(0, last + 1) };
}

/**
 * Returns a scenario that ends with this frame.
 * @param {Run} run
 * @param {number} frame
 */
export function textUntil(run, frame) {
  return run.frames.slice(0, frame + 1).map(({ line }) => line).join('\n');
}

/**
 * Returns the run in which the visitor has left a lesson. Each protocol leaves it at its own frame, which may be in the middle of a step.
 * From there, each frame is one step, so that two protocols stay `together`.
 * @param {Run} lesson
 * @param {number} frame The last frame of the lesson.
 * @param {number} step The step of the lesson at that moment.
 * @param {Animation} played What the server has made of the lesson's `textUntil` and the visitor's lines.
 */
export function branchOf(lesson, frame, step, played) {
  const own = played.frames.slice(frame + 1).map((each, i) => ({ ...each, step: step + 1 + i }));
  // An action without an effect stays, because its frame says why.
  const last = own.findLastIndex(({ isIdle, line }) => !isIdle || line !== 'wait');
  return new Run({ ...lesson.animation, result: played.result, frames: [...lesson.frames.slice(0, frame + 1), ...own.slice(0, last + 1)] });
}

/**
 * What the address says after `#learn/`.
 * @typedef {object} Place
 * @property {string} name The name of the lesson.
 * @property {string} mode `paxos`, `raft`, `both` or `what-if`. Empty: as in the lesson.
 * @property {number} at The moment.
 * @property {string[]} own All lines that the visitor has added after this moment, also those that are not played yet.
 * @property {number} [shown] The moment of the visitor's run that is visible. Undefined: its end.
 */

/**
 * @param {string} hash
 * @returns {Place & { isDamaged: boolean }} If the address is damaged, the place has only the parts before the damage.
 */
export function parsePlace(hash) {
  const parts = [];
  let isDamaged = false;
  try {
    for (const part of hash.replace(/^#learn\/?/, '').split('/'))
      parts.push(decodeURIComponent(part));
  } catch {
    isDamaged = true;
  }
  const [lesson = '', moments = '', ...own] = parts;
  const [name, mode = ''] = lesson.split('~');
  const [at, shown] = moments.split('~').map((moment) => Math.max(0, Number.parseInt(moment) || 0));
  // Only a run with actions has a second moment.
  isDamaged ||= (shown !== undefined && own.length === 0) || own.includes('');
  return { name, mode, at, own: own.filter((line) => line), shown, isDamaged };
}

/** @param {Place} place */
export function writePlace({ name, mode, at, own, shown }) {
  const moments = own.length > 0 && shown !== undefined ? `${at}~${shown}` : `${at}`;
  // Chat programs do not count a parenthesis at the end as a part of the link.
  const encode = (/** @type {string} */ part) => encodeURIComponent(part).replaceAll('(', '%28').replaceAll(')', '%29');
  return `#learn/${[mode ? `${name}~${mode}` : name, moments, ...own].map(encode).join('/')}`;
}
