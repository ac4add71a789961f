/** @typedef {{ id?: string, name: string, data: string }} StreamEvent id: undefined if the event has none. */

/**
 * Reads server-sent events. `EventSource` cannot send the visitor's token.
 * @param {ReadableStream<Uint8Array>} body
 * @returns {AsyncGenerator<StreamEvent>}
 */
export async function* eventsIn(body) {
  const reader = body.pipeThrough(/** @type {ReadableWritablePair<string, Uint8Array>} */ (new TextDecoderStream())).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done)
      return;
    const blocks = (rest + value).split('\n\n');
    rest = /** @type {string} */ (blocks.pop());
    for (const block of blocks) {
      const event = parse(block);
      if (event)
        yield event;
    }
  }
}

/**
 * Returns undefined for a block that has only comments.
 * @param {string} block
 * @returns {StreamEvent | undefined}
 */
function parse(block) {
  /** @type {Record<string, string>} */
  const fields = {};
  for (const line of block.split('\n')) {
    const colon = line.indexOf(':');
    if (colon > 0)
      fields[line.slice(0, colon)] = line.slice(colon + 1).replace(/^ /, '');
  }
  return fields.data === undefined ? undefined : { id: fields.id, name: fields.event ?? 'message', data: fields.data };
}
