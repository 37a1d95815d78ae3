import { describe, expect, test } from 'vitest';
import { poolHandleFromBytes } from '@rserpool/wire';
import { jsonText, streamOutput, tableText } from '../src/output/output.ts';

describe('JSON', () => {
  test.each([
    [{ a: 1, b: 'x', c: null, d: [true] }, '{"a":1,"b":"x","c":null,"d":[true]}'],
    [new Uint8Array([0, 1, 0xff]), '"0001ff"'],
    [Buffer.from('ab'), '"6162"'],
    [{ messageNumber: 0xffff_ffff_ffff_ffffn }, '{"messageNumber":"18446744073709551615"}'],
    [{ life: Infinity, less: -Infinity, no: NaN }, '{"life":"infinity","less":"-infinity","no":"nan"}'],
    [{ poolHandle: poolHandleFromBytes(new Uint8Array([0x47, 0xc3, 0xbc])) }, '{"poolHandle":"Gü"}'],
    [{ poolHandle: poolHandleFromBytes(new Uint8Array([0xff, 0x00])) }, '{"poolHandle":"0xff00"}'],
    [{ inner: { deep: [new Uint8Array([1])] }, absent: undefined }, '{"inner":{"deep":["01"]}}'],
    [new Map([['k', 1n]]), '[["k","1"]]'],
  ])('%o', (value, text) => {
    expect(jsonText(value)).toBe(text);
  });
});

class FakeStream {
  text = '';
  #onError: ((error: NodeJS.ErrnoException) => void) | undefined;

  write(text: string): boolean {
    this.text += text;
    return true;
  }

  on(_event: 'error', listener: (error: NodeJS.ErrnoException) => void): void {
    this.#onError = listener;
  }

  fail(code: string): void {
    this.#onError?.(Object.assign(new Error(code), { code }));
  }
}

describe('output', () => {
  test('lines, JSON and tables go to one stream', () => {
    const stream = new FakeStream();
    const output = streamOutput(stream);
    output.line('hello');
    output.json({ n: 1n });
    output.table(
      ['pool', 'n'],
      [
        ['EchoPool', '3'],
        ['P', '12'],
      ],
    );
    expect(stream.text).toBe(
      ['hello', '{"n":"1"}', 'pool      n', 'EchoPool  3', 'P         12', ''].join('\n'),
    );
  });

  test('control characters reach no terminal', () => {
    const stream = new FakeStream();
    const output = streamOutput(stream);
    const text = '\u001b[2J\u009b\r\n';
    output.table(['call', 'n'], [[text, '1']]);
    output.json(text);
    expect(stream.text.split('\n')).toEqual([
      'call                       n',
      String.raw`\u{1b}[2J\u{9b}\u{d}\u{a}  1`,
      String.raw`"\u001b[2J\u009b\r\n"`,
      '',
    ]);
  });

  test('a table aligns wide characters and short rows', () => {
    expect(tableText(['a', 'b'], [['東京', '1'], ['e\u0301', '2'], ['x']])).toBe(
      'a     b\n東京  1\ne\u0301     2\nx',
    );
  });

  test('there is no error when the reader has gone', () => {
    const stream = new FakeStream();
    const output = streamOutput(stream);
    stream.fail('EPIPE');
    output.line('nobody reads this');
    expect(stream.text).toBe('');
    expect(output.closed.aborted).toBe(true);
  });

  test('any other error is thrown', () => {
    const stream = new FakeStream();
    streamOutput(stream);
    expect(() => stream.fail('ENOSPC')).toThrow('ENOSPC');
  });
});
