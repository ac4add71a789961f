import assert from 'node:assert/strict';
import test from 'node:test';
import { authorizationOf } from '../../../../src/Paxos.Node/WebUi/token.js';
import { may, mayAll, rightsOf, userOf } from '../../../../src/Paxos.Node/WebUi/user.js';

test('A token that no header can carry is sent as an empty one', () => {
  assert.equal(authorizationOf('shop.a-B_9'), 'Bearer shop.a-B_9');
  for (const token of ['', '“shop.a”', 'shop.a\u200b', 'shöp.a', 'a\nb', 'a\0', 'x'.repeat(40_000)])
    assert.equal(new Headers({ Authorization: authorizationOf(token) }).get('Authorization'), 'Bearer');
});

test('A user may read what any permission covers, and each such permission counts once', () => {
  /** @type {[read: string[], write: string[], admin: string[], readable: string[]][]} */
  const table = [
    [['shop'], [], [], ['shop']],
    [['shop/'], ['shop'], [], ['shop']],
    [['shop*'], ['shop/tea', 'shop'], ['app'], ['app', 'shop*']],
    [[''], ['shop'], [], ['']],
    [[], [], [''], ['']],
  ];
  for (const [read, write, admin, readable] of table)
    assert.deepEqual(userOf({ user: { name: 'ann', read, write, admin } })?.read, readable);
  assert.equal(userOf({}), undefined);
});

test('A permission for a name covers that name, but not the prefix', () => {
  /** @type {[permission: string, name: boolean, prefix: boolean][]} */
  const table = [
    ['', true, true], ['lock', true, true], ['lock/job', true, false], ['lock/j*', true, true], ['lock/j', false, false],
    ['lock/job/', false, false],
  ];
  for (const [permission, name, prefix] of table) {
    const user = userOf({ user: { name: 'ann', read: [], write: [''], admin: [permission] } });
    assert.deepEqual([may(user, 'admin', 'lock/job'), mayAll(user, 'admin', 'lock/job')], [name, prefix], permission);
  }
  assert.ok(may(undefined, 'admin', 'lock/job'));
});

test('A permission is named with the strongest right that covers it', () => {
  /** @type {[read: string[], write: string[], admin: string[], rights: string[]][]} */
  const table = [
    [[], [], [], []],
    [['shop'], ['shop'], [], ['May read and write shop']],
    [['shop'], ['shop/tea', 'app/x'], ['app'], ['Administers app', 'May read and write shop/tea', 'May read shop']],
  ];
  for (const [read, write, admin, rights] of table) {
    const user = userOf({ user: { name: 'ann', read, write, admin } });
    assert.deepEqual(user && rightsOf(user).map((one) => `${one.verb} ${one.permissions}`), rights);
  }
});
