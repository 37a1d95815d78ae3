// A stand-in for a language model. Its words are random, so an answer cannot be repeated, only continued.
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';

const wordsPerAnswer = 40;
const vocabulary =
  'a the every some pool server word answer token keeps loses finds follows quietly soon again'.split(' ');

export function isComplete(answer: string): boolean {
  return answer.endsWith('.');
}

/** @returns the next word, with the space before it */
export async function nextWord(answer: string): Promise<string> {
  await sleep(0);
  const word = vocabulary[randomInt(vocabulary.length)] ?? '';
  if (answer === '') return word;
  return answer.split(' ').length + 1 < wordsPerAnswer ? ` ${word}` : ` ${word}.`;
}
