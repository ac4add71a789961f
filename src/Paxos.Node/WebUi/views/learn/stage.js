import { h, svg } from '../../dom.js';
import { layOut, onTheWay, spread } from './geometry.js';
import { ballotChip, diskIcon, factLine, valueChip } from './words.js';

/** @import { Layout, Point } from './geometry.js' */
/** @import { Message, Picture, Run } from './run.js' */

/** Where a message waits on its way, until it arrives or is lost. */
const half = .42;

/** A card shows at most so many slots of a log. */
const slots = 3;

/** The nodes with their disks, and the messages between them. */
export class Stage {
  /** @type {Map<number, HTMLButtonElement>} */
  #messages = new Map();

  /** @type {Map<string, HTMLElement>} */
  #cards = new Map();

  #links = svg('svg', { class: 'links', 'aria-hidden': 'true' });

  /** Changes whenever another frame is shown, so that an animation that still runs can stop. */
  #showing = 0;

  #at = 0;
  #selected = '';

  /** @type {Layout} */
  #layout = layOut(600, 3, 0);

  #resized = new ResizeObserver(() => this.show(this.#at));

  /**
   * @param {Run} run
   * @param {(what: { message?: Message, node?: Picture }) => void} onSelect
   */
  constructor(run, onSelect) {
    this.run = run;
    this.onSelect = onSelect;
    this.root = h('div', { class: 'stage', role: 'group', 'aria-label': 'Nodes and messages' }, this.#links);
    this.#resized.observe(this.root);
  }

  end() {
    this.#showing++;
    this.#resized.disconnect();
  }

  /**
   * Shows the state after a frame, without movement.
   * @param {number} at
   */
  show(at) {
    this.#showing++;
    this.#at = at;
    const { nodes, inFlight } = this.run.scenes[at];
    // The style sheet uses a smaller font on a phone.
    const cardHeight = (this.run.animation.protocol ? 140 : 132) - (matchMedia('(width < 40rem)').matches ? 16 : 0);
    this.#layout = layOut(this.root.clientWidth || 600, nodes.size, cardHeight);
    this.root.style.height = `${this.#layout.height}px`;
    this.#messages.forEach((message, id) => inFlight.has(id) || this.#remove(id, message));
    this.#drawLinks(at);
    for (const id of nodes.keys())
      this.#drawCard(id, at);
    this.#restingPlaces(at).forEach((point, message) => this.#place(this.#messageFor(message), point));
    this.#markDelayed(at);
  }

  /**
   * Shows how a frame follows from the one before.
   * @param {number} at
   * @param {number} duration In milliseconds.
   */
  async play(at, duration) {
    this.show(at - 1);
    const showing = this.#showing;
    this.#at = at;
    const frame = this.run.frames[at];
    const before = this.run.scenes[at - 1].inFlight;
    const arriving = frame.arrived.map((id) => before.get(id)).filter((message) => message !== undefined);
    const lost = frame.lost.map((id) => before.get(id)).filter((message) => message !== undefined);
    const resting = this.#restingPlaces(at - 1);
    const from = (/** @type {Message} */ message) => /** @type {Point} */ (resting.get(message));
    await Promise.all([
      ...arriving.map((message) => this.#move(message, from(message), this.#pointOf(message, 1), duration / 2, 'arrive')),
      ...lost.map((message) => this.#lose(message, from(message), duration / 2)),
    ]);
    if (showing !== this.#showing)
      return;
    [...arriving, ...lost].forEach((message) => this.#remove(message.id, this.#messages.get(message.id)));
    frame.nodes.forEach((node) => this.#drawCard(node.id, at, true));
    const places = this.#restingPlaces(at);
    await Promise.all(this.run.frames[at].sent.map((message) => {
      const [start, end] = [this.#pointOf(message, 0), places.get(message)];
      return end ? this.#move(message, start, end, duration / 2, 'leave') : this.#lose(message, start, duration / 2);
    }));
    if (showing === this.#showing)
      this.show(at);
  }

  /**
   * Marks what the visitor has selected.
   * @param {string} key The id of a node, or the number of a message.
   */
  select(key) {
    this.#selected = key;
    this.#cards.forEach((card, id) => card.classList.toggle('selected', id === key));
    this.#messages.forEach((message, id) => message.classList.toggle('selected', String(id) === key));
  }

  /** @param {string} id */
  #indexOf(id) {
    return this.run.animation.nodes.findIndex((node) => node.id === id);
  }

  /**
   * @param {Message} message
   * @param {number} part
   */
  #pointOf(message, part) {
    return onTheWay(this.#layout, this.#indexOf(message.from), this.#indexOf(message.to), part);
  }

  /**
   * Returns where each message waits after a frame. It creates their elements, because it needs their sizes.
   * @param {number} at
   */
  #restingPlaces(at) {
    const messages = [...this.run.scenes[at].inFlight.values()];
    const elements = messages.map((message) => this.#messageFor(message));
    const places = spread(this.#layout, elements.map(({ offsetWidth, offsetHeight }, i) =>
      ({ ...this.#pointOf(messages[i], half), width: offsetWidth + 2, height: offsetHeight + 2, isOwn: messages[i].from === messages[i].to })));
    return new Map(messages.map((message, i) => [message, places[i]]));
  }

  /** @param {Message} message */
  #messageFor(message) {
    let element = this.#messages.get(message.id);
    if (!element) {
      element = h('button', {
        type: 'button',
        class: `message ${this.run.toneOf(message.ballot)}${message.from === message.to ? ' own' : ''}`,
        title: `${message.text}, from ${message.from} to ${message.to}`,
        'aria-label': `${message.text}, from ${message.from} to ${message.to}`,
        onclick: () => this.onSelect({ message }),
      }, h('span', {}, message.label), message.ballot !== undefined && ballotChip(this.run, message.ballot), message.value !== undefined && (this.run.animation.protocol ? h('span', { class: 'entry' }, valueChip(message.value)) : valueChip(message.value)));
      element.classList.toggle('selected', String(message.id) === this.#selected);
      this.#messages.set(message.id, element);
      this.root.append(element);
    }
    return element;
  }

  /**
   * @param {HTMLElement} element
   * @param {Point} point
   */
  #place(element, { x, y }) {
    element.getAnimations().forEach((animation) => animation.cancel());
    element.style.transform = `translate(${x}px, ${y}px) translate(-50%, -50%)`;
  }

  /**
   * @param {Message} message
   * @param {Point} from
   * @param {Point} to
   * @param {number} duration
   * @param {'arrive' | 'leave'} how
   */
  async #move(message, from, to, duration, how) {
    const element = this.#messageFor(message);
    this.#place(element, to);
    await element.animate([
      { transform: `translate(${from.x}px, ${from.y}px) translate(-50%, -50%)`, opacity: how === 'leave' ? 0 : 1 },
      { opacity: 1, offset: .25 },
      { opacity: 1, offset: .85 },
      { transform: `translate(${to.x}px, ${to.y}px) translate(-50%, -50%)`, opacity: how === 'arrive' ? 0 : 1 },
    ], { duration, easing: how === 'arrive' ? 'ease-in' : 'ease-out', fill: 'forwards' }).finished.catch(() => {});
  }

  /**
   * @param {Message} message
   * @param {Point} from
   * @param {number} duration
   */
  async #lose(message, from, duration) {
    const element = this.#messageFor(message);
    element.classList.add('lost');
    const to = this.#pointOf(message, .75);
    await element.animate([
      { transform: `translate(${from.x}px, ${from.y}px) translate(-50%, -50%)`, opacity: 1 },
      { transform: `translate(${to.x}px, ${to.y}px) translate(-50%, -50%)`, opacity: 1, offset: .6 },
      { transform: `translate(${to.x}px, ${to.y + 40}px) translate(-50%, -50%) rotate(14deg)`, opacity: 0 },
    ], { duration, easing: 'ease-in', fill: 'forwards' }).finished.catch(() => {});
  }

  /**
   * @param {number} id
   * @param {HTMLElement} [element]
   */
  #remove(id, element) {
    element?.remove();
    this.#messages.delete(id);
  }

  /** @param {number} at */
  #drawLinks(at) {
    const { centers } = this.#layout;
    const cut = this.run.frames[at].cut.map((pair) => pair.map((id) => this.#indexOf(id)));
    this.#links.replaceChildren(...centers.flatMap((a, from) => centers.slice(from + 1).map((b, i) => svg('line', {
      class: cut.some((pair) => pair.includes(from) && pair.includes(from + 1 + i)) ? 'cut' : '', x1: a.x, y1: a.y, x2: b.x, y2: b.y,
    }))));
  }

  /** @param {number} at */
  #markDelayed(at) {
    const delayed = new Set(this.run.frames[at].delayed);
    this.#messages.forEach((message, id) => message.classList.toggle('delayed', delayed.has(id)));
  }

  /**
   * @param {string} id
   * @param {number} at
   * @param {boolean} [marksChanges]
   */
  #drawCard(id, at, marksChanges = false) {
    const node = /** @type {Picture} */ (this.run.scenes[at].nodes.get(id));
    const before = marksChanges ? this.run.scenes[at - 1]?.nodes.get(id) : undefined;
    let card = this.#cards.get(id);
    if (!card) {
      // The button serves the keyboard, and its click reaches the card.
      const onclick = () => this.onSelect({ node: this.run.scenes[this.#at].nodes.get(id) });
      card = h('section', { class: 'node', 'aria-label': `Node ${id}`, onclick },
        h('button', { type: 'button', class: 'name' }), h('div', {}));
      this.#cards.set(id, card);
      this.root.prepend(card);
    }
    const { card: size, centers } = this.#layout;
    const center = centers[this.#indexOf(id)];
    card.style.width = `${size.width}px`;
    card.style.height = `${size.height}px`;
    card.style.transform = `translate(${center.x - size.width / 2}px, ${center.y - size.height / 2}px)`;
    card.classList.toggle('down', !node.isUp);
    card.classList.toggle('leads', node.standing === 'leads');
    card.classList.toggle('majority', this.run.frames[at].majority.includes(id));
    card.children[0].replaceChildren(h('b', {}, id), h('small', {}, node.isUp ? node.standing ?? '' : 'crashed'));
    card.children[1].replaceChildren(
      ...this.#memory(node),
      h('div', { class: 'disk', title: 'On disk. It survives a crash.' },
        diskIcon(),
        h('ul', {},
          ...node.disk.map((fact) => isNew(fact, before?.disk) ? mark(factLine(this.run, fact)) : factLine(this.run, fact)),
          ...node.writing.map((text) => h('li', { class: 'writing' }, `writes ${text} …`)),
          node.disk.length + node.writing.length + node.log.length === 0 && h('li', { class: 'what' }, 'empty')),
        node.log.length > 0 && this.#log(node, before)));
    // A narrow card shows fewer entries, so that each one is whole.
    const log = card.querySelector('.log');
    while (log && log.children.length > 1 && log.scrollWidth > log.clientWidth)
      log.firstElementChild?.remove();
  }

  /** @param {Picture} node */
  #memory(node) {
    return node.memory.length === 0 ? [] : [h('ul', { class: 'memory', title: 'In memory. It is lost in a crash.' }, ...node.memory.map((fact) => factLine(this.run, fact)))];
  }

  /**
   * @param {Picture} node
   * @param {Picture} [before]
   */
  #log(node, before) {
    return h('ol', { class: 'log' }, ...node.log.slice(-slots).map((slot) => {
      const state = slot.isApplied ? 'applied' : slot.isChosen ? 'chosen, but this node does not know it yet' : 'not chosen yet';
      const cell = h('li', {
        class: `${this.run.toneOf(slot.ballot)} ${slot.isApplied ? 'applied' : slot.isChosen ? 'chosen' : 'open'}`,
        title: `Slot ${slot.slot}: ${slot.text}${slot.ballot === undefined ? '' : `, from ${slot.ballot}`}. It is ${state}.`,
      }, h('small', {}, slot.slot), valueChip(/** @type {string} */ (slot.text.split('=').at(-1))));
      return before && !before.log.some((old) => old.slot === slot.slot && old.ballot === slot.ballot) ? mark(cell) : cell;
    }));
  }
}

/**
 * @param {import('./run.js').Fact} fact
 * @param {import('./run.js').Fact[]} [before]
 */
function isNew(fact, before) {
  return before !== undefined && !before.some((old) => old.name === fact.name && old.value === fact.value && old.ballot === fact.ballot);
}

/**
 * @template {Element} T
 * @param {T} element
 */
function mark(element) {
  element.classList.add('new');
  return element;
}

