import type { Message } from '@rserpool/pool-engine';
import type { Job, JobMessageType } from '@rserpool/services/calcapp';
import { poolHandle } from '@rserpool/wire';

export const calculationPool = poolHandle('calculation');

const anyData = new Uint8Array(1);

/** A message between user and element. It travels as the object that it is. */
export class JobMessage implements Message {
  readonly payloadProtocolId = 0;
  readonly streamId = 0;
  readonly data = anyData;
  readonly type: JobMessageType;
  readonly job: Job;

  constructor(type: JobMessageType, job: Job) {
    this.type = type;
    this.job = job;
  }

  static of(message: Message): JobMessage {
    if (!(message instanceof JobMessage)) throw new TypeError('expected a message of the simulated service');
    return message;
  }
}
