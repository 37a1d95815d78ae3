import { ConversationEnd } from '../conversation.ts';
import type { Conversation, JobEnd, JobRequest } from '../conversation.ts';
import { isIn, plainPath, receiveFile, wantedPath } from '../file-transfer.ts';
import { staysIn } from '../file-tree.ts';
import { matchesAround } from '../return-patterns.ts';
import type { ReceivedFile } from './scratch-folder.ts';

/** Receives the files that follow `ended`. @throws ConversationEnd unless the user wants all of them */
export async function receiveResults(
  conversation: Conversation<unknown>,
  request: JobRequest,
  { files, layout }: JobEnd,
  newPath: () => string,
): Promise<readonly ReceivedFile[]> {
  const matches = matchesAround(request);
  const returnsFor = (path: string): readonly string[] => [...request.returns, ...matches(path)];
  for (const { path } of layout?.folders ?? []) wantedPath(path, returnsFor(path));
  for (const { path, target } of layout?.links ?? []) {
    const returns = returnsFor(path);
    const link = wantedPath(path, returns);
    if (!returns.some((name) => link !== plainPath(name) && isIn(link, name) && staysIn(name, link, target)))
      throw new ConversationEnd(`the link ${path} leaves its folder`);
  }
  const results: ReceivedFile[] = [];
  for (const file of files) {
    const path = wantedPath(file.path, returnsFor(file.path));
    const result = { ...file, path, receivedAt: newPath() };
    await receiveFile(conversation, result.receivedAt, file);
    results.push(result);
  }
  return results;
}
