import { TestProcess as PoolTestProcess } from '../../pool/test/process.ts';

/** A program of this package's folder `processes`. */
export class TestProcess extends PoolTestProcess {
  constructor(name: string, options: unknown) {
    super(name, options, import.meta.url);
  }
}
