/**
 * A value of the cluster, which sends it in base64. The text is null if the bytes are not UTF-8.
 * @typedef {{ text: string | null, bytes: number }} Value
 */

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** @param {string} base64 */
export const bytesOf = (base64) => Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));

/** @param {Uint8Array} bytes */
export const base64Of = (bytes) => btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));

/**
 * @param {string} base64
 * @returns {Value}
 */
export function valueOf(base64) {
  const bytes = bytesOf(base64);
  return { text: textOf(bytes), bytes: bytes.length };
}

/**
 * Returns null if the bytes are not UTF-8. A byte order mark stays in the text.
 * @param {Uint8Array | ArrayBuffer} bytes
 */
export function textOf(bytes) {
  try {
    return strict.decode(bytes);
  } catch {
    return null;
  }
}

/**
 * Returns the beginning of a value in one line.
 * @param {Value} value
 */
export function preview({ text, bytes }) {
  const max = 160;
  if (text === null)
    return `${bytes} bytes that are not text`;
  const line = text.slice(0, max).replaceAll(/\s+/g, ' ');
  return text.length > max ? `${line}…` : line;
}

/**
 * Returns a remaining time in its two largest units, such as "4m 59s".
 * @param {number} ms
 */
export function timeLeft(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const [minutes, hours, days] = [60, 3600, 86_400].map((unit) => Math.floor(seconds / unit));
  return days > 0 ? `${days}d ${hours % 24}h`
    : hours > 0 ? `${hours}h ${minutes % 60}m`
    : minutes > 0 ? `${minutes}m ${seconds % 60}s`
    : `${seconds}s`;
}

/**
 * Returns a typed time to live as the node takes it. It accepts the form of {@link timeLeft}. Empty: the register does not expire.
 * @param {string} typed
 */
export function ttlOf(typed) {
  const time = typed.trim().replaceAll(/(?<=[a-z])\s+(?=\d)/gi, '');
  return time.toLowerCase() === 'never' ? '' : time;
}

/**
 * Returns the path of a name, such as the key of a register.
 * @param {string} name
 */
export function encodePath(name) {
  const segments = name.split('/');
  // The browser would resolve these segments, and so address another name.
  if (segments.includes('.') || segments.includes('..'))
    throw new Error(`'${name}' has a segment '.' or '..'. Keys and names must not have one.`);
  return segments.map(encodeURIComponent).join('/');
}
