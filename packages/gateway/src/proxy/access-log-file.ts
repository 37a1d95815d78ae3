import type { Log } from '@rserpool/pool';
import { messageOf } from '@rserpool/runtime';
import { LogFile } from '@rserpool/runtime/log-file';
import { invalid } from '../gateway-error.ts';

/** The file of `--access-log`. */
export const AccessLogFile = {
  /** @throws RSerPoolError invalid-argument */
  async open(path: string, log: Log): Promise<LogFile> {
    try {
      return await LogFile.open(path, { name: 'access log', log });
    } catch (thrown) {
      throw invalid(`cannot open the access log: ${messageOf(thrown)}`);
    }
  },
};
