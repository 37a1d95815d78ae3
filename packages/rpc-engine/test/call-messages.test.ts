import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { callMessage, readReply, readRequest } from '../src/call-messages.ts';
import { shortMessage } from '../src/short-heads.ts';
import { encodeValue } from '../src/values.ts';

const head = { type: 'call', id: 7, method: 'add', attempt: 1, received: 0, taken: 0 } as const;

test('data and bytes arrive as they were sent', async () => {
  const value = fc.oneof(fc.jsonValue(), fc.uint8Array(), fc.constant(undefined));
  await fc.assert(
    fc.property(value, (sent) => {
      const received = readRequest(callMessage(head, encodeValue(sent)));
      expect(received?.head).toMatchObject(head);
      if (sent instanceof Uint8Array) expect(received?.value).toEqual(sent);
      else expect(JSON.stringify(received?.value)).toBe(JSON.stringify(sent));
    }),
  );
});

test('whatever else a peer sends is no request and no reply', async () => {
  const message = (data: Uint8Array) => ({ payloadProtocolId: 0, streamId: 0, data });
  const spoilt = fc.oneof(
    fc.uint8Array({ minLength: 1 }),
    fc.json().map((json) => new TextEncoder().encode(json)),
    fc.constantFrom('id', 'method', 'attempt').map((name) => callMessage({ ...head, [name]: null }).data),
    fc.constantFrom(-1, 0.5, 2 ** 60, '7').map((id) => callMessage({ ...head, id: id as number }).data),
    fc
      .constantFrom('toString', 'constructor', 'shout')
      .map((type) => callMessage({ ...head, type: type as 'call' }).data),
    fc.constant(new Uint8Array([...callMessage(head).data, 0x0a, 0x7b])), // the input is cut off
  );
  await fc.assert(
    fc.property(spoilt, (data) => {
      expect(readRequest(message(data))).toBeUndefined();
      expect(readReply(message(data))).toBeUndefined();
    }),
  );
});

test('a short head says the same as one in JSON, and is refused if it is cut off', async () => {
  const count = fc.maxSafeNat().filter((number) => number > 0);
  const text = fc.string({ unit: 'grapheme', minLength: 1, size: 'medium' });
  const fields = fc.record({
    id: count,
    session: count,
    at: count,
    left: count,
    method: text,
    key: text,
    firm: fc.boolean(),
    whole: fc.boolean(),
    sorted: fc.boolean(),
  });
  await fc.assert(
    fc.property(fields, fc.json(), fc.uint8Array({ minLength: 1 }), (more, value, cookie) => {
      const call = { ...head, ...more };
      const result = { type: 'result', id: more.id, state: more.at } as const;
      const [request, reply] = [shortMessage(call, value), shortMessage(result, value, cookie)];
      if (request === undefined || reply === undefined) throw new Error('expected short heads');
      expect(readRequest(request)).toEqual(readRequest(callMessage(call, value)));
      expect(readReply(reply)).toMatchObject({ head: result, encoded: value, cookie });
      expect(
        readRequest({ ...request, data: request.data.subarray(0, more.id % request.data.length) }),
      ).toBeUndefined();
    }),
  );
});

test('the short heads of `open` and of results with details say the same as those in JSON', async () => {
  const maybe = <T>(value: fc.Arbitrary<T>) => fc.option(value, { nil: undefined });
  const fields = fc.record({
    id: fc.maxSafeNat(),
    flag: maybe(fc.constant(true)),
    isText: maybe(fc.constant(true)),
    maxAgeMs: maybe(fc.maxSafeNat()),
    history: maybe(fc.stringMatching(/^[\dA-Za-z+/]{16}$/)),
    cookie: maybe(fc.uint8Array({ minLength: 1 })),
  });
  await fc.assert(
    fc.property(fields, fc.json(), ({ id, flag, isText, maxAgeMs, history, cookie }, value) => {
      const open = { type: 'open', session: id, token: flag, maxAgeMs, history } as const;
      const inJson = callMessage(open, undefined, cookie);
      const request = readRequest(shortMessage(open, undefined, cookie) ?? inJson);
      expect(request?.cookie).toEqual(cookie);
      expect({ ...request?.head, cookie: undefined }).toEqual(open);

      const result = { type: 'result', id, state: 1, effect: flag, history, isText } as const;
      const expected = { value: isText ? value : (JSON.parse(value) as unknown), encoded: value, cookie };
      for (const message of [shortMessage(result, value, cookie), callMessage(result, value, cookie)]) {
        const { head: said, ...rest } = (message && readReply(message)) ?? {};
        expect(rest).toEqual(expected);
        expect({ ...said, cookie: undefined, isText }).toEqual(result);
      }
    }),
  );
});

test('the short heads of journals keep all that they are given', async () => {
  const segments = fc.option(fc.uint8Array({ minLength: 1 }), { nil: undefined });
  const counts = fc.option(fc.nat(), { nil: undefined });
  await fc.assert(
    fc.property(fc.nat(), counts, fc.boolean(), segments, (id, awaits, awaitsAll, encoded) => {
      const journal = { type: 'journal', id, state: 3, awaits, awaitsAll } as const;
      const held = { type: 'held', id, segments: awaits ?? 0 } as const;
      const result = { type: 'result', id, state: 3, finished: true } as const;
      const [first, second, third] = [
        shortMessage(journal, encoded),
        shortMessage(held, undefined),
        shortMessage(result, '1'),
      ];
      expect(first && readReply(first)).toMatchObject({ head: journal, encoded });
      expect([second && readRequest(second)?.head, third && readReply(third)?.head]).toEqual([held, result]);
    }),
  );
});

test('a head with a field that its short form lacks is sent as JSON', () => {
  const call = { type: 'call', id: 1, method: 'pay', attempt: 1, received: 0, taken: 0, left: 9 } as const;
  const heads = [
    call,
    { ...call, ownerKey: 'key' },
    { ...call, hasParent: true },
    { type: 'result', id: 1, state: 0, cancelled: true },
    { type: 'journal', id: 1, state: 0, effect: true },
  ] as const;
  expect(heads.filter((head) => shortMessage(head, undefined) !== undefined)).toEqual([call]);
});
