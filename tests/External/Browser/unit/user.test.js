import assert from 'node:assert/strict';
import test from 'node:test';
import { authorizationOf } from '../../../../src/Paxos.Node/WebUi/token.js';
import { mayAdminister, userOf } from '../../../../src/Paxos.Node/WebUi/user.js';

test('A token that no header can carry is sent as an empty one', () => {
  assert.equal(authorizationOf('shop.a-B_9'), 'Bearer shop.a-B_9');
  for (const token of ['', '“shop.a”', 'shop.a\u200b', 'shöp.a', 'a\nb', 'a\0', 'x'.repeat(40_000)])
    assert.equal(new Headers({ Authorization: authorizationOf(token) }).get('Authorization'), 'Bearer');
});

test('Permissions become the prefixes that a user may list', () => {
  /** @type {[read: string[], write: string[], admin: string[], prefixes: string[], isAdmin: boolean][]} */
  const table = [
    [['shop'], [], [], ['shop/'], false],
    [['shop/'], ['shop'], [], ['shop/'], false],
    [['shop*'], ['shop/tea'], ['app'], ['app/', 'shop'], false],
    [[''], ['shop'], [], [''], false],
    [[], [], [''], [''], true],
  ];
  for (const [read, write, admin, prefixes, isAdmin] of table) {
    const user = userOf({ user: { name: 'ann', read, write, admin } });
    assert.deepEqual([user?.name, user?.prefixes, user?.isAdmin], ['ann', prefixes, isAdmin]);
  }
  assert.equal(userOf({}), undefined);
});

test('A user administers the names that a permission covers', () => {
  /** @type {[permission: string, covers: boolean][]} */
  const table = [['', true], ['lock', true], ['lock/job', true], ['lock/j*', true], ['lock/j', false], ['lock/job/', false]];
  for (const [permission, covers] of table)
    assert.equal(mayAdminister(userOf({ user: { name: 'ann', read: [], write: [''], admin: [permission] } }), 'lock/job'), covers);
  assert.ok(mayAdminister(undefined, 'lock/job'));
});

test('A prefix is named with the strongest right that covers it', () => {
  /** @type {[read: string[], write: string[], admin: string[], rights: string[]][]} */
  const table = [
    [[], [], [], []],
    [['shop'], ['shop'], [], ['May read and write shop/']],
    [['shop'], ['shop/tea', 'app/x'], ['app'], ['Administers app/', 'May read and write shop/tea/', 'May read shop/']],
  ];
  for (const [read, write, admin, rights] of table)
    assert.deepEqual(userOf({ user: { name: 'ann', read, write, admin } })?.rights.map((one) => `${one.verb} ${one.prefixes}`), rights);
});
