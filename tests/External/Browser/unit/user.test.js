import assert from 'node:assert/strict';
import test from 'node:test';
import { authorizationOf } from '../../../../src/Paxos.Node/WebUi/token.js';
import { userOf } from '../../../../src/Paxos.Node/WebUi/user.js';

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
  for (const [read, write, admin, prefixes, isAdmin] of table)
    assert.deepEqual(userOf({ user: { name: 'ann', read, write, admin } }), { name: 'ann', prefixes, isAdmin });
  assert.equal(userOf({}), undefined);
});
