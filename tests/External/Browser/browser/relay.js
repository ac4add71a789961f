/** @import { Socket } from 'node:net' */
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/**
 * Passes the connections to some ports on to other ports. While it is cut, it holds all bytes back, as a broken network does.
 * @param {[from: number, to: number][]} ports
 */
export async function startRelay(ports) {
  /** @type {Set<Socket>} */
  const sockets = new Set();
  let isCut = false;
  const servers = ports.map(([from, to]) => createServer({ noDelay: true }, (caller) => {
    const callee = connect({ port: to, host: '127.0.0.1', noDelay: true });
    for (const [one, other] of [[caller, callee], [callee, caller]]) {
      sockets.add(one);
      one.on('data', (data) => other.write(data)).on('error', () => {}).on('close', () => {
        sockets.delete(one);
        other.destroy();
      });
      if (isCut)
        one.pause();
    }
  }).listen(from, '127.0.0.1'));
  await Promise.all(servers.map((server) => once(server, 'listening')));
  return {
    /** @param {boolean} cuts */
    setCut(cuts) {
      isCut = cuts;
      sockets.forEach((socket) => cuts ? socket.pause() : socket.resume());
    },

    stop() {
      servers.forEach((server) => server.close());
      sockets.forEach((socket) => socket.destroy());
    },
  };
}
