// The numbers that the table of verdicts shows beside each statement. They illustrate it; the verdict comes from all of its conditions.
// The wording names places and never says which number is higher, so that it stays right for any campaign.
import type { Reading } from '@rserpool/simulator';

/** A sentence with gaps: `values[i]` stands between `texts[i]` and `texts[i + 1]`. */
export interface Quote {
  readonly texts: readonly string[];
  readonly values: readonly number[];
}

export type QuoteOf = (reading: Reading) => Quote;

function quote(texts: TemplateStringsArray, ...values: number[]): Quote {
  return { texts, values };
}

const [lu, rr, random] = ['least-used', 'round-robin', 'random'];

function gainPercent({ handlingTime }: Reading, phase: string): number {
  return 100 * (1 - handlingTime(1, phase) / handlingTime(0, phase));
}

/** For each figure, by the first words of each statement. */
export const quotedNumbers: Readonly<Record<string, Readonly<Record<string, QuoteOf>>>> = {
  'wan-delay': {
    'The more users': ({ speed }) =>
      quote`LU without delay: speed ${speed(1, 0, 0)} with one client per server, ${speed(3, 0, 0)} with three, ${speed(10, 0, 0)} with ten`,
    'Without a distance penalty': ({ speed }) =>
      quote`LU, three clients per server: speed ${speed(3, 0, 0)} at 0 ms, ${speed(3, 0, 500)} at 500 ms`,
    'With a small penalty': ({ speed }) =>
      quote`LU-DPF, three clients per server: speed ${speed(3, 1, 0)} at 0 ms, ${speed(3, 1, 500)} at 500 ms`,
    'The penalty helps': ({ speed }) =>
      quote`Three clients per server: LU-DPF gains ${speed(3, 1, 50) - speed(3, 0, 50)} points at 50 ms, ${speed(3, 1, 500) - speed(3, 0, 500)} at 500 ms`,
    'The utilization': ({ workDone }) =>
      quote`LU at 500 ms: work done ${workDone(1, 0, 500)} with one client per server, ${workDone(3, 0, 500)} with three`,
  },
  'request-size': {
    'For requests of 0.1 s': ({ speed }) =>
      quote`Speed ${speed(300, 1, 0.1)} with LU-DPF, ${speed(300, 0, 0.1)} with LU`,
    'Without the penalty': ({ speed }) =>
      quote`LU at 75 and 300 ms: speed ${speed(75, 0, 0.5)} and ${speed(300, 0, 0.5)} for requests of 0.5 s, ${speed(75, 0, 5)} and ${speed(300, 0, 5)} for 5 s`,
    'With the penalty': ({ speed }) =>
      quote`LU-DPF, requests of 1 s: speed ${speed(75, 1, 1)} at 75 ms, ${speed(300, 1, 1)} at 300 ms`,
    'Even with the penalty': ({ speed }) =>
      quote`LU-DPF at 150 ms: speed ${speed(150, 1, 0.1)} for requests of 0.1 s, ${speed(150, 1, 5)} for 5 s`,
    'The penalty helps': ({ speed }) =>
      quote`At the shortest delay and the longest requests, LU-DPF gains ${speed(75, 1, 5) - speed(75, 0, 5)} points`,
  },
  disaster: {
    'The penalty does not': ({ workDone }) =>
      quote`25 % of the servers left: work done ${workDone(25, 0)} with penalty 0, ${workDone(25, 20)} with 20`,
    'Even a small penalty': ({ speed }) =>
      quote`25 % of the servers left: speed ${speed(25, 0)} with penalty 0, ${speed(25, 1)} with 1`,
    'Where all elements': ({ speed }) =>
      quote`Speed ${speed(100, 1)} with penalty 1, ${speed(100, 20)} with 20`,
    'Where elements have moved': ({ speed }) =>
      quote`Penalty 20 instead of 1 costs ${speed(75, 1) - speed(75, 20)} points with 75 % of the servers left, ${speed(25, 1) - speed(25, 20)} with 25 %`,
    'Where half of the elements': ({ speed }) =>
      quote`50 % of the servers left: speed ${speed(50, 0)} with penalty 0, ${speed(50, 15)} with 15`,
    'A penalty slightly above 0': ({ speed }) =>
      quote`50 % of the servers left: speed ${speed(50, 1)} with penalty 1, ${speed(50, 5)} with 5, ${speed(50, 10)} with 10`,
  },
  planetlab: {
    'Requests are handled faster': (reading) =>
      quote`LU-DPF saves ${gainPercent(reading, 'backup')} % of the time with backup servers, ${gainPercent(reading, 'resolved')} % after the failure is resolved`,
    'The penalty saves': (reading) =>
      quote`It saves ${gainPercent(reading, 'normal')} % in normal operation, ${gainPercent(reading, 'failure')} % during the failure`,
    'Just after the failure': ({ handlingTime }) =>
      quote`They take ${(100 * handlingTime(1, 'resolved')) / handlingTime(1, 'normal')} % of the normal time`,
  },
  'dynamic-pools': {
    'Short uptimes': ({ speed }) =>
      quote`Least used, MTBF 0.1: speed ${speed(lu, 0, 0.1)} without delay, ${speed(lu, 50, 0.1)} with 50 ms. MTBF 2 and 50 ms: ${speed(lu, 50, 2)}`,
    'Least used is': ({ speed }) =>
      quote`10 ms, MTBF 1: speed ${speed(lu, 10, 1)} with least used, ${speed(rr, 10, 1)} with round robin, ${speed(random, 10, 1)} with random`,
    'The shorter the uptimes': ({ speed }) =>
      quote`10 ms: round robin leads random by ${speed(rr, 10, 5) - speed(random, 10, 5)} points at MTBF 5, ${speed(rr, 10, 0.1) - speed(random, 10, 0.1)} at 0.1`,
    'Except for extremely short': ({ utilization }) =>
      quote`Random, 50 ms: utilization ${utilization(random, 50, 0.5)} at MTBF 0.5, ${utilization(random, 50, 5)} at 5`,
  },
  'clean-shutdowns': {
    'The fewer elements': ({ speed, utilization }) =>
      quote`Least used, keep-alive 1 s, with 100 % and 0 % clean shutdowns: utilization ${utilization(lu, 1, 100)} and ${utilization(lu, 1, 0)}, speed ${speed(lu, 1, 100)} and ${speed(lu, 1, 0)}`,
    'This effect': ({ workDone }) =>
      quote`Keep-alive 1 s, no clean shutdowns: work done ${workDone(lu, 1, 0)} with least used, ${workDone(rr, 1, 0)} with round robin, ${workDone(random, 1, 0)} with random`,
    'The utilization hardly': ({ workDone }) =>
      quote`No clean shutdowns, keep-alive 1 s and 100 s: work done ${workDone(lu, 1, 0)} and ${workDone(lu, 100, 0)} with least used, ${workDone(random, 1, 0)} and ${workDone(random, 100, 0)} with random`,
    'The speed depends': ({ speed }) =>
      quote`Least used, keep-alive 1 s and 100 s: speed ${speed(lu, 1, 0)} and ${speed(lu, 100, 0)} without clean shutdowns, ${speed(lu, 1, 100)} and ${speed(lu, 100, 100)} with only those`,
  },
  'session-monitoring': {
    'Lost work': ({ utilization }) =>
      quote`Both keep-alives 1 s: utilization ${utilization(lu, 1, 1)}, ${utilization(rr, 1, 1)} and ${utilization(random, 1, 1)}`,
    'The longer the interval': ({ speed }) =>
      quote`Least used, endpoint keep-alive 1 s: speed ${speed(lu, 1, 1)} at 1 s, ${speed(lu, 1, 10)} at 10 s, ${speed(lu, 1, 100)} at 100 s`,
    'Least used is': ({ speed }) =>
      quote`Both keep-alives 1 s: speed ${speed(lu, 1, 1)} with least used, ${speed(rr, 1, 1)} with round robin, ${speed(random, 1, 1)} with random`,
    'How often the registrar': ({ speed }) =>
      quote`What remains of the speed: ${(100 * speed(lu, 100, 1)) / speed(lu, 1, 1)} % with least used, ${(100 * speed(rr, 100, 1)) / speed(rr, 1, 1)} % with round robin, ${(100 * speed(random, 100, 1)) / speed(random, 1, 1)} % with random`,
  },
  'element-monitoring': {
    'Least used is': ({ speed }) =>
      quote`MTBF 10 s, keep-alive 1 s: speed ${speed(lu, 10, 1)} with least used, ${speed(rr, 10, 1)} with round robin, ${speed(random, 10, 1)} with random`,
    'The longer the interval': ({ speed }) =>
      quote`Keep-alive 1 s and 30 s: speed ${speed(lu, 10, 1)} and ${speed(lu, 10, 30)} with least used and MTBF 10 s, ${speed(random, 2, 1)} and ${speed(random, 2, 30)} with random and MTBF 2 s`,
    'For very short uptimes': ({ utilization }) =>
      quote`Least used, MTBF 2 s: utilization ${utilization(lu, 2, 1)} at 1 s, ${utilization(lu, 2, 30)} at 30 s`,
  },
  'failure-reports': {
    'If the first report': ({ speed }) =>
      quote`They cost ${speed(lu, 1, 1) - speed(lu, 30, 1)} points with least used, ${speed(rr, 1, 1) - speed(rr, 30, 1)} with round robin, ${speed(random, 1, 1) - speed(random, 30, 1)} with random`,
    'The more reports': ({ speed }) =>
      quote`Least used: keep-alive 30 s instead of 1 s costs ${speed(lu, 1, 2) - speed(lu, 30, 2)} points with two reports, ${speed(lu, 1, 10) - speed(lu, 30, 10)} with ten`,
    'Reports are effective': ({ speed }) =>
      quote`Keep-alive 30 s, one report and ten: speed ${speed(lu, 30, 1)} and ${speed(lu, 30, 10)} with least used, ${speed(random, 30, 1)} and ${speed(random, 30, 10)} with random`,
  },
  'short-and-long': {
    'Users must notice': ({ speed }) =>
      quote`Session keep-alive 1 s and 30 s: speed ${speed(1, 'each second', 1)} and ${speed(1, 'each 30 s', 1)} for requests of 1 s, ${speed(1, 'each second', 25)} and ${speed(1, 'each 30 s', 25)} for 25 s`,
    'The shorter requests': ({ speed }) =>
      quote`Endpoint keep-alive 1 s and 30 s: speed ${speed(1, 'each second', 1)} and ${speed(30, 'each second', 1)} for requests of 1 s, ${speed(1, 'each second', 25)} and ${speed(30, 'each second', 25)} for 25 s`,
  },
  'abort-and-restart': {
    'Where elements live long': ({ speed, workDone }) =>
      quote`Least used, MTBF 1,000 s: speed ${speed(lu, 1_000, 10)} for requests of 10 s, ${speed(lu, 1_000, 50)} for 50 s, with work done ${workDone(lu, 1_000, 50)}`,
    'With an uptime of 50 s': ({ utilization }) =>
      quote`Requests of 1 s and 17.5 s: utilization ${utilization(lu, 50, 1)} and ${utilization(lu, 50, 17.5)} with least used, ${utilization(random, 50, 1)} and ${utilization(random, 50, 17.5)} with random`,
    'With an uptime of 20 s': ({ utilization }) =>
      quote`Requests of 50 s: utilization ${utilization(lu, 20, 50)} with least used, ${utilization(rr, 20, 50)} with round robin, ${utilization(random, 20, 50)} with random`,
    'Least used is': ({ speed }) =>
      quote`MTBF 50 s, requests of 10 s: speed ${speed(lu, 50, 10)} with least used, ${speed(rr, 50, 10)} with round robin, ${speed(random, 50, 10)} with random`,
  },
  'state-cookies': {
    'The rarer the cookies': ({ speed, utilization }) =>
      quote`Least used, MTBF 20 s, ten cookies per request and one: utilization ${utilization(lu, 20, 0.1)} and ${utilization(lu, 20, 1)}, speed ${speed(lu, 20, 0.1)} and ${speed(lu, 20, 1)}`,
    'Least used is': ({ speed }) =>
      quote`MTBF 50 s, ten cookies per request: speed ${speed(lu, 50, 0.1)} with least used, ${speed(rr, 50, 0.1)} with round robin, ${speed(random, 50, 0.1)} with random`,
  },
  'cookies-per-request': {
    'With an uptime of 10': ({ goodput }) => quote`Goodput ${goodput(10, 98)}`,
    'A failure costs': ({ goodput }) =>
      quote`MTBF 1: goodput ${goodput(1, 90)} where the formula says 90, ${goodput(1, 99)} where it says 99`,
    'Unless elements live': ({ goodput }) =>
      quote`MTBF 5: goodput ${goodput(5, 90)} with one cookie per request, ${goodput(5, 98)} with five`,
  },
  'failover-mechanisms': {
    'If elements are reliable': ({ speed }) =>
      quote`MTBF 20: abort and restart reaches ${(100 * speed('begin anew', 20)) / speed('ten state cookies', 20)} % of the speed with ten cookies`,
    'State cookies are simple': ({ speed }) =>
      quote`MTBF 2: speed ${speed('ten state cookies', 2)} with ten cookies, ${speed('begin anew', 2)} with abort and restart`,
  },
};
