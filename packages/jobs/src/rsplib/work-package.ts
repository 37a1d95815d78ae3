import { createReadStream } from 'node:fs';
import { mkdtemp, open, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Log, ServedSession } from '@rserpool/pool';
import { scriptingMaxDataBytes } from '@rserpool/wire';
import type { ScriptingMessage } from '@rserpool/wire';
import { ConversationEnd } from '../conversation.ts';
import type { Conversation } from '../conversation.ts';
import { hashFile } from '../file-transfer.ts';
import type { FileStore } from '../element/file-store.ts';
import type { JobProcesses } from '../element/job-processes.ts';
import { removeFolder } from '../element/disk-space.ts';

/*
 * What RSPLIB's `scriptingclient` and an element tell each other:
 *
 *     element: ready                                   user: environment (its hash), upload ..., empty upload
 *     element: environment (whether it must be sent)   user: upload ..., empty upload
 *     element: status 0, which means that it works
 *     element: status of the program, download ..., empty download
 *
 * The upload is a tar archive. Its program `ssrun` gets the names of the file that it should write, and of the environment.
 */

const [packageFile, resultFile, environmentFile] = ['input.data', 'output.data', 'environment.data'];

interface PackageWorkshop {
  readonly folder: string;
  readonly files: FileStore;
  readonly processes: JobProcesses;
  readonly log: Log;
}

/** Runs the package of a user of RSPLIB, whose first message has arrived. */
export async function runPackage(
  first: ScriptingMessage,
  conversation: Conversation<unknown>,
  { signal, peer }: ServedSession,
  { folder, files, processes, log }: PackageWorkshop,
): Promise<void> {
  const directory = await mkdtemp(join(folder, 'package-'));
  try {
    const hasEnvironment = first.type === 'environment';
    if (hasEnvironment) await receiveWithEnvironment(first.hash, conversation, files, directory);
    else await receiveUpload(conversation, join(directory, packageFile), first);
    await conversation.sendRsplib({ type: 'status', status: 0 });
    answerKeepAlives(conversation).catch(() => undefined); // the session is over

    // The archive may put files wherever its program could write them too, so it needs no check of its own.
    const args = `${resultFile} '${hasEnvironment ? environmentFile : ''}' '' ''`;
    const command = `tar -xf ${packageFile} && chmod u+x ssrun && exec ./ssrun ${args}`;
    const end = await processes.run(
      { command, variables: {} },
      {
        folder: directory,
        signal,
        onOutput: async (kind, output) => {
          for await (const part of output)
            log('debug', 'output of a job', { user: peer, kind, text: String(part) });
        },
      },
    );
    const result = join(directory, resultFile);
    const hasResult = await stat(result).then(
      ({ size }) => size > 0,
      () => false,
    );
    const exitCode = end.signal === 0 ? end.exitCode : 128 + end.signal;
    // Without a result, RSPLIB's user would start again for ever if the status were 0.
    await conversation.sendRsplib({ type: 'status', status: exitCode || (hasResult ? 0 : 1) });
    if (hasResult)
      for await (const part of createReadStream(result, { highWaterMark: scriptingMaxDataBytes }))
        await conversation.sendRsplib({ type: 'download', data: part as Buffer }); // there is no encoding
    await conversation.sendRsplib({ type: 'download', data: new Uint8Array(0) });
  } finally {
    await removeFolder(directory);
  }
}

/** The element keeps environments for further jobs. */
async function receiveWithEnvironment(
  hash: Uint8Array,
  conversation: Conversation<unknown>,
  files: FileStore,
  directory: string,
): Promise<void> {
  const answer = { type: 'environment' as const, uploadNeeded: false, hash };
  const receivePackage = async (): Promise<void> => {
    await conversation.sendRsplib(answer);
    await receiveUpload(conversation, join(directory, packageFile));
  };
  // RSPLIB uses SHA-1, whose hashes are shorter, so that they are never those of other files.
  const sha1 = Buffer.from(hash).toString('hex');
  const file = { path: environmentFile, sizeBytes: 0, mode: 0o600, sha256: sha1 };
  await files.place([file], directory, async () => {
    answer.uploadNeeded = true;
    await receivePackage();
    const path = files.pathOf(file);
    await receiveUpload(conversation, path);
    file.sizeBytes = (await stat(path)).size;
    if ((await hashFile(path, file.sizeBytes, 'sha1')) !== sha1)
      throw new ConversationEnd('this is another environment');
  });
  if (!answer.uploadNeeded) await receivePackage();
}

/** @param first its first message, if that has already arrived */
async function receiveUpload(
  conversation: Conversation<unknown>,
  path: string,
  first?: ScriptingMessage,
): Promise<void> {
  const file = await open(path, 'w', 0o600);
  try {
    for (let message = first; ; message = undefined) {
      message ??= await conversation.receiveRsplib();
      if (message.type === 'keep-alive') await conversation.sendRsplib({ type: 'keep-alive-ack', status: 0 });
      else if (message.type !== 'upload')
        throw new ConversationEnd(`expected an upload, got ${message.type}`);
      else if (message.data.length === 0) return;
      else await file.appendFile(message.data);
    }
  } finally {
    await file.close();
  }
}

async function answerKeepAlives(conversation: Conversation<unknown>): Promise<never> {
  for (;;)
    if ((await conversation.receiveRsplib()).type === 'keep-alive')
      await conversation.sendRsplib({ type: 'keep-alive-ack', status: 0 });
}
