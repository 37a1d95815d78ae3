// What `rserpool/rpc` rejects, where the released entry points guess or warn. It writes nothing that they cannot read.
import { plainCodec } from '@rserpool/call-engine';
import { strictRules } from '../calls/call-rules.ts';
import type { CallRules } from '../calls/call-rules.ts';
import { refuseEnd, refusingEnds } from '../calls/hooks.ts';
import type { HookGuard } from '../calls/hooks.ts';
import { checkStateClass } from '../calls/server/state-class.ts';
import { checkedHook } from '../calls/checked-hook.ts';
import { rejectionOfErrorData, stepRules } from './step-rules.ts';

const hookGuard: HookGuard = {
  ...refusingEnds,
  watch: (hook) => refusingEnds.watch(checkedHook(hook, (_, text) => new TypeError(text))),
  /** A hook that has caught the stream's error would make a part of the items look like all of them. */
  onReplacedStream: (stream) => stream.then(refuseEnd),
  /** The value would hide that the handler goes on to succeed, and its caller would repeat a finished call. */
  onEarlyResult() {
    throw new TypeError(
      "an 'around' hook has returned a value while the handler was still running. Await 'next', or throw a CallError to give up on the call.",
    );
  },
};

export const rpcRules: CallRules = {
  ...strictRules,
  codec: { ...plainCodec, isLazy: true },
  encodePart: plainCodec.encode,
  allowsUploadReuse: false,
  allowsIteratingResults: false,
  rejectionOfErrorData,
  checkClass: (Session, maxStateBytes) => checkStateClass(Session, maxStateBytes, plainCodec),
  newGuard: () => hookGuard,
  allowsSessionsOfObjects: false,
  allowsKeylessLoopback: false,
  steps: stepRules,
};
