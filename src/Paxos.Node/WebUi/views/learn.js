/** @import { App } from '../app.js' */
/** @import { Lesson } from './learn/lessons.js' */
/** @import { Message, Picture, Place, Run } from './learn/run.js' */
import { setAddress } from '../address.js';
import { ApiError } from '../app.js';
import { h } from '../dom.js';
import { setEnabled } from '../gestures.js';
import { poll } from '../knowledge.js';
import { actionsOnConnection, actionsOnMessage, actionsOnNode, valueForm } from './learn/actions.js';
import { drawChart } from './learn/chart.js';
import { byTopic, playgrounds } from './learn/lessons.js';
import { Player } from './learn/player.js';
import { introductionOf, parsePlace, textUntil, together, writePlace } from './learn/run.js';
import { Scenarios } from './learn/scenarios.js';
import { Stage } from './learn/stage.js';
import { buttonIcon, sentence, valueChip } from './learn/words.js';

export const title = 'Learn';

/** @type {Record<string, string>} */
const protocolNames = { paxos: 'Multi-Paxos', raft: 'Raft', both: 'both, side by side' };

/** The steps that the server plays in advance after an action of the visitor. */
const ahead = Array.from({ length: 12 }, () => 'wait');

/**
 * Builds the view.
 * @param {HTMLElement} root
 * @param {App} app
 * @returns {() => void} Ends the view.
 */
export function mount(root, app) {
  const view = new Learn(root, app);
  view.begin();
  return () => view.end();
}

class Learn {
  #ended = new AbortController();

  /** @type {Lesson[]} */
  #items = [...playgrounds];

  /** @type {Place} */
  #place = { name: '', mode: '', at: 0, own: [] };

  /** The runs of the lesson, without the visitor's actions. @type {Run[]} */
  #lesson = [];

  /** False until the view shows what its address names. It tries again while no node answers. */
  #isLoaded = false;

  /** @type {Player | undefined} */
  #player;

  /** stage: the index of the run that has the message. @type {{ stage?: number, message?: Message, node?: Picture }} */
  #selected = {};

  /** Counts the requests for another run, so that a slow answer does not replace a later one. */
  #request = 0;

  #problem = h('p', { class: 'problem', role: 'alert' });
  #title = h('h1');
  #lessons = h('select', { onchange: () => this.#open({ name: this.#lessons.value }) });
  #start = h('a', { href: '#learn', hidden: true }, 'New to Paxos? Start here');
  #protocol = h('select', { onchange: () => this.#open({ name: this.#place.name, mode: this.#protocol.value }) },
    ...Object.entries(protocolNames).map(([value, name]) => h('option', { value }, name)));
  #protocolLabel = h('label', {}, 'Protocol ', this.#protocol);
  #first = h('button', { title: 'To the beginning (Home)', 'aria-label': 'To the beginning', onclick: () => this.#player?.seek(0) }, buttonIcon('first'));
  #back = h('button', { title: 'One step back (left arrow)', 'aria-label': 'One step back', onclick: () => this.#player?.seek(this.#player.at - 1) }, buttonIcon('back'));
  #toggle = h('button', { class: 'primary', title: 'Space', onclick: () => this.#playOrPause() });
  #next = h('button', { title: 'One step forward (right arrow)', 'aria-label': 'One step forward', onclick: () => this.#forward() }, buttonIcon('next'));
  #position = h('input', { type: 'range', min: 0, 'aria-label': 'Position', oninput: () => this.#player?.seek(this.#position.valueAsNumber) });
  #speed = h('select', { 'aria-label': 'Speed', onchange: () => this.#player && (this.#player.speed = Number(this.#speed.value)) },
    ...[[.5, 'slow'], [1, 'normal'], [2, 'fast'], [4, 'very fast']].map(([speed, name]) => h('option', { value: speed, selected: speed === 1 }, name)));
  #theatre = h('div', { class: 'theatre panel' });
  #story = h('div', { class: 'story panel', 'aria-live': 'polite' });
  #part = h('section', { class: 'part panel', 'aria-label': 'Take part' });
  #chart = h('div', { class: 'history panel' });
  #columns = h('div', { class: 'columns' },
    h('div', {},
      h('div', { class: 'controls', role: 'group', 'aria-label': 'Player' }, this.#first, this.#back, this.#toggle, this.#next, this.#position, this.#speed),
      this.#theatre,
      this.#part),
    h('div', {}, this.#story, this.#chart));
  #file = h('pre');

  /**
   * @param {HTMLElement} root
   * @param {App} app
   */
  constructor(root, app) {
    this.app = app;
    this.scenarios = new Scenarios(app, this.#ended.signal);
    root.append(
      h('header', {}, this.#title, h('div', { class: 'lessons' }, this.#start, this.#protocolLabel, h('label', {}, 'Lesson ', this.#lessons))),
      this.#problem,
      this.#columns,
      h('details', {},
        h('summary', {}, 'This run as a scenario file'),
        h('p', {}, 'Save it, and play it with ', h('code', {}, 'paxos scenario FILE'), '.'),
        this.#file));
    document.addEventListener('keydown', (event) => this.#onKey(event), { signal: this.#ended.signal });
    addEventListener('hashchange', () => this.#load(), { signal: this.#ended.signal });
  }

  begin() {
    let wasAnswered = true;
    const stops = [
      poll(() => this.#isLoaded || this.#load()),
      this.app.nodes.follow(() => {
        const isAnswered = this.app.nodes.status !== undefined;
        // The problem belongs to an outage that is over.
        if (isAnswered && !wasAnswered && this.#problem.dataset.status === '0')
          this.#problem.textContent = '';
        wasAnswered = isAnswered;
      }),
    ];
    this.#ended.signal.addEventListener('abort', () => stops.forEach((stop) => stop()));
  }

  end() {
    this.#ended.abort();
    this.#player?.end();
  }

  /** True if the run does not end with a lesson, but goes on for as long as the visitor wants. */
  get #isOwn() {
    return this.#place.own.length > 0 || this.#isPlayground;
  }

  get #isPlayground() {
    return playgrounds.some(({ name }) => name === this.#place.name);
  }

  async #load() {
    this.#isLoaded = true;
    try {
      if (this.#lessons.length === 0) {
        const { items } = await (await this.app.api('/v1/scenarios', { signal: this.#ended.signal })).json();
        this.#items = [...playgrounds, ...items];
        this.#lessons.replaceChildren(...byTopic(items).map(([label, lessons]) =>
          h('optgroup', { label }, ...lessons.map(({ name, title }) => h('option', { value: name }, title)))));
      }
      await this.#followHash();
    } catch (error) {
      this.#isLoaded = !(error instanceof ApiError && [0, 429, 503].includes(error.status));
      this.#fail(error);
    }
  }

  /** If the address is damaged, as much of it is shown as can be played. */
  async #followHash() {
    if (!location.hash.startsWith('#learn'))
      return;
    const first = this.#lessons.options[0].value;
    const { isDamaged, ...place } = parsePlace(location.hash);
    const name = place.name || first;
    const own = place.own.slice(0, -1);
    const attempts = [{ ...place, name }, ...own.length > 0 ? [{ ...place, own }] : [], { ...place, own: [] }, { name }, { name: first }];
    for (const attempt of attempts) {
      try {
        await this.#enter(attempt);
        if (isDamaged || attempt !== attempts[0] || (place.shown ?? 0) > (this.#player?.last ?? 0))
          this.#fail('This link is incomplete or damaged. You see only the part of it that can be played.');
        return;
      } catch (error) {
        if (!(error instanceof ApiError && [400, 404].includes(error.status)))
          throw error;
      }
    }
  }

  #openNext() {
    const { options, selectedIndex } = this.#lessons;
    this.#open({ name: options[(selectedIndex + 1) % options.length].value });
  }

  /** @param {Partial<Place>} place */
  #open(place) {
    this.#enter(place, 'pushState').catch((error) => {
      this.#showChoice();
      this.#fail(error);
    });
  }

  /**
   * Shows another run. If that fails, the current one stays.
   * @param {Partial<Place>} wanted
   * @param {'replaceState' | 'pushState'} [how] pushState: Back returns to the current run.
   */
  async #enter({ name = '', mode = '', at = 0, own = [], shown = Infinity }, how = 'replaceState') {
    const request = ++this.#request;
    const playground = playgrounds.find((item) => item.name === name);
    mode ||= playground?.protocols[0] ?? '';
    const lesson = await this.scenarios.lesson(name, mode);
    at = Math.min(at, together(lesson).length - 1);
    const runs = own.length > 0 ? await this.scenarios.branch(lesson, mode, at, own) : lesson;
    if (request !== this.#request)
      return;
    [this.#place, this.#lesson, this.#isLoaded] = [{ name, mode, at, own }, lesson, true];
    setAddress(writePlace(this.#place), how);
    this.#title.textContent = playground?.title ?? lesson[0].animation.title;
    this.#showChoice();
    this.#show(runs, own.length > 0 ? shown : at);
  }

  #showChoice() {
    const { name, mode } = this.#place;
    const lesson = this.#items.find((item) => item.name === name);
    this.#lessons.value = name;
    this.#start.hidden = this.#lessons.selectedOptions[0]?.parentElement === this.#lessons.firstElementChild;
    this.#protocol.value = mode || (lesson?.protocol ?? '');
    this.#protocolLabel.hidden = (lesson?.protocols.length ?? 0) < 2;
  }

  /**
   * @param {Run[]} runs
   * @param {number} moment The moment that is shown first.
   */
  #show(runs, moment) {
    this.#player?.end();
    this.#problem.textContent = '';
    this.#selected = {};
    const stages = runs.map((run, stage) => new Stage(run, (what) => this.#select({ ...what, stage })));
    this.#columns.classList.toggle('both', runs.length > 1);
    this.#theatre.replaceChildren(...stages.map((stage) => h('div', {}, this.#heading(stage.run), h('p', { class: 'verdict' }), stage.root)));
    this.#player = new Player(stages, () => this.#update(), () => this.#getMore());
    this.#player.speed = Number(this.#speed.value);
    this.#player.seek(moment);
  }

  /** With two runs, each part of the page says to which one it belongs. @param {Run} run */
  #heading(run) {
    return this.#place.mode === 'both' ? h('h2', {}, protocolNames[run.animation.protocol ?? '']) : '';
  }

  /** Shows everything that belongs to the current moment. */
  #update() {
    const player = /** @type {Player} */ (this.#player);
    const { runs, frames } = player;
    this.#story.replaceChildren(...runs.map((run, i) => h('div', {}, this.#heading(run), ...this.#tell(run, frames[i]))), ...this.#ending());
    runs.forEach((run, i) => {
      const { chosen } = run.frames[frames[i]];
      this.#theatre.querySelectorAll('.verdict')[i].replaceChildren(...run.animation.protocol ? [] : chosen?.value === undefined
        ? ['Chosen: nothing yet. A value is chosen as soon as a majority has accepted it at the same ballot.']
        : ['Chosen: ', valueChip(chosen.value), '. A majority has accepted it at the same ballot.']);
    });
    this.#toggle.textContent = player.isPlaying ? 'Pause' : 'Play';
    [this.#back, this.#first].forEach((button) => setEnabled(button, player.at > 0));
    setEnabled(this.#next, player.at < player.last || this.#isOwn);
    this.#position.max = String(player.last);
    this.#position.value = String(player.at);
    const width = Math.max(200, (this.#chart.clientWidth - 50) / runs.length - (runs.length - 1) * 16);
    this.#chart.replaceChildren(...runs.map((run, i) => h('div', {},
      h('h2', {}, runs.length > 1 ? protocolNames[run.animation.protocol ?? ''] : 'Messages so far'),
      h('p', { class: 'muted' }, 'Time runs down. ■ is a write to the disk.'),
      h('div', { class: 'lanes' }, ...run.animation.nodes.map((node) => h('span', {}, node.id))),
      h('div', { class: 'scroll' }, drawChart(run, frames[i], width, (frame) => player.seek(player.momentOf(i, frame)))))));
    this.#chart.querySelectorAll('.scroll').forEach((part) => part.scrollTop = part.scrollHeight);
    this.#showPart();
    this.#file.textContent = runs.map((run, i) =>
      `${runs.length > 1 ? `# The file for --protocol ${run.animation.protocol}\n` : ''}${textUntil(run, frames[i])}`).join('\n\n');
    // The address has the whole run, wherever the player is.
    setAddress(writePlace({ ...this.#place, ...this.#place.own.length > 0 ? { shown: player.at } : { at: player.at } }));
  }

  /**
   * @param {Run} run
   * @param {number} at
   */
  #tell(run, at) {
    const [{ comments, sentences, broken }, { result }] = [run.frames[at], run.animation];
    // Before the first step, the reader wants to know what the lesson is about.
    const texts = at > 0 ? sentences : [...introductionOf(run.animation), ...this.#isOwn ? sentences : []];
    return [
      comments.length > 0 && h('p', { class: 'comment' }, comments.join(' ')),
      ...texts.map((text) => sentence(run, text)),
      at === run.last && result && this.#place.own.length > 0 && !this.#player?.isPlaying && sentence(run, result),
      broken && h('p', { class: 'problem' }, `This breaks the promise of Paxos: ${broken}.`),
    ];
  }

  /** At the end of a lesson, there is something to do next. */
  #ending() {
    const player = /** @type {Player} */ (this.#player);
    const { name, mode, at, own } = this.#place;
    if (own.length > 0 && player.at > at && !this.#isPlayground)
      return [h('p', { class: 'comment' }, 'This is your own run, so the rest of the lesson is not played.')];
    if (this.#isOwn || player.at < player.last)
      return [];
    const hasWhatIf = mode === '' && this.#items.some((item) => item.name === name && item.hasWhatIf);
    return [h('p', { class: 'ending' },
      hasWhatIf && h('button', { class: 'primary', onclick: () => this.#open({ name, mode: 'what-if' }) }, 'What if it did not?'),
      mode === 'what-if' && h('button', { onclick: () => this.#open({ name }) }, 'Back to the lesson'),
      h('button', { onclick: () => this.#openNext() }, 'Next lesson'))];
  }

  /** @param {{ stage?: number, message?: Message, node?: Picture }} what */
  #select(what) {
    const player = /** @type {Player} */ (this.#player);
    if (what.message)
      player.stopAtMessage(what.stage ?? 0, what.message.id);
    else
      player.seek(player.at);
    this.#selected = what;
    player.stages.forEach((stage, i) => stage.select(what.node?.id ?? String(i === what.stage ? what.message?.id : '')));
    this.#showPart();
    if (what.node || what.message)
      this.#part.querySelector('button')?.focus({ preventScroll: true });
  }

  /** Shows what the visitor can do with the selected node or message. */
  #showPart() {
    const { runs, frames } = /** @type {Player} */ (this.#player);
    const scenes = runs.map((run, i) => run.scenes[frames[i]]);
    const { animation } = runs[0];
    const { stage = 0 } = this.#selected;
    const { nodes, inFlight } = scenes[stage];
    const [node, message] = [nodes.get(this.#selected.node?.id ?? ''), inFlight.get(this.#selected.message?.id ?? 0)];
    const actions = message && runs.length > 1 ? actionsOnConnection(message)
      : message ? actionsOnMessage(message, [...inFlight.values()], runs[0].frames[frames[0]].delayed.includes(message.id))
      : node ? actionsOnNode(node, animation) : [];
    const typed = this.#part.querySelector('input')?.value;
    this.#part.hidden = this.#place.mode === 'what-if';
    this.#part.classList.toggle('active', actions.length > 0);
    this.#part.replaceChildren(
      h('h2', {}, message ? `${message.text}, from ${message.from} to ${message.to}` : node ? `Node ${node.id}` : 'Take part'),
      actions.length === 0 ? h('p', {}, 'Click a node or a message, and disturb it. The real protocol answers.') : '',
      h('div', { class: 'actions' },
        node?.isUp && valueForm(node, animation, (line) => this.#act(line), typed),
        ...actions.map((action) => h('button', { onclick: () => this.#act(action.line) }, action.text)),
        actions.length > 0 && h('button', { onclick: () => this.#select({}) }, 'Close'),
        this.#place.own.length > 0
          && h('button', { onclick: () => this.#open({ ...this.#place, own: [] }) }, this.#isPlayground ? 'Start again' : 'Back to the lesson')));
  }

  /**
   * The visitor does something. From here on, the run is not as in the lesson.
   * @param {string} line
   */
  async #act(line) {
    const { at: now } = /** @type {Player} */ (this.#player);
    const { mode, own } = this.#place;
    const at = own.length > 0 ? Math.min(this.#place.at, now) : now;
    const request = ++this.#request;
    try {
      const runs = await this.scenarios.branch(this.#lesson, mode, at, [...own.slice(0, now - at), line, ...ahead]);
      if (request !== this.#request)
        return;
      this.#place = { ...this.#place, at, own: this.#ownLinesOf(runs, at) };
      this.#show(runs, now);
      await this.#player?.play();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Only the visitor's own run goes on after its end. */
  async #getMore() {
    const [player, { mode, at, own }] = [/** @type {Player} */ (this.#player), this.#place];
    if (!this.#isOwn)
      return false;
    const longer = await this.scenarios.branch(this.#lesson, mode, at, [...own, ...ahead]);
    if (player !== this.#player)
      return false;
    this.#problem.textContent = '';
    if (longer.every((run, i) => run.last <= player.runs[i].last))
      return false;
    this.#place = { ...this.#place, own: this.#ownLinesOf(longer, at) };
    player.extend(longer);
    return true;
  }

  /**
   * Returns one line for each moment after the visitor has left the lesson.
   * @param {Run[]} runs
   * @param {number} at The last moment of the lesson.
   */
  #ownLinesOf(runs, at) {
    const frames = together(this.#lesson)[at];
    const lines = runs.map((run, i) => run.frames.slice(frames[i] + 1).map(({ line }) => line));
    return lines.reduce((longest, each) => each.length > longest.length ? each : longest);
  }

  #playOrPause() {
    const player = this.#player;
    if (player?.isPlaying)
      player.pause();
    else
      player?.play(true).catch((error) => this.#fail(error));
  }

  #forward() {
    this.#player?.forward().catch((error) => this.#fail(error));
  }

  /** @param {KeyboardEvent} event */
  #onKey(event) {
    const target = /** @type {HTMLElement} */ (event.target);
    if (event.ctrlKey || event.altKey || event.metaKey || target.matches('input, select, textarea') || event.key === ' ' && target.matches('button, a, summary'))
      return;
    const player = this.#player;
    const command = {
      ' ': () => this.#playOrPause(),
      ArrowRight: () => this.#forward(),
      ArrowLeft: () => player?.seek(player.at - 1),
      Home: () => player?.seek(0),
    }[event.key];
    if (!command)
      return;
    event.preventDefault();
    command();
  }

  /** @param {unknown} error */
  #fail(error) {
    if (this.#ended.signal.aborted)
      return;
    const text = error instanceof Error ? error.message : String(error);
    if (text === this.#problem.textContent)
      return;
    this.#problem.textContent = text;
    this.#problem.dataset.status = error instanceof ApiError ? String(error.status) : '';
    this.#problem.scrollIntoView({ block: 'nearest' });
  }
}
