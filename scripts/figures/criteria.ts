// Each statement's conditions in words, with their tolerances. The conditions themselves are in packages/simulator/src/experiments: change both together.

const ranking = 'At every point, no policy beats the one before it by 1 point, and least used beats random';

/** For each figure, by the first words of each statement. */
export const criteria: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  'wan-delay': {
    'The more users': 'Speed rises with the number of clients, at every delay',
    'Without a distance penalty': 'Each curve of LU falls',
    'With a small penalty': 'At 500 ms, over 90 % of the speed at 0 ms remains',
    'The penalty helps': "LU-DPF's gain rises from 0, with dips below 2 points",
    'The utilization': 'Work done is within 3 points of 100 everywhere',
  },
  'request-size': {
    'For requests of 0.1 s': 'Within 5 points of 48, and below 1',
    'Without the penalty': "LU's speed falls with the delay, and rises with the size",
    'With the penalty': 'At each size, the three delays differ by less than 5 points',
    'Even with the penalty': 'Each curve of LU-DPF rises, with dips below 2 points',
    'The penalty helps': 'LU-DPF is faster at every point',
  },
  disaster: {
    'The penalty does not': 'Work done is within 3 points of 100 everywhere',
    'Even a small penalty': 'Penalty 1 gains more than 10 points on each curve',
    'Where all elements': 'Penalties 1 to 20 differ by less than 3 points',
    'Where elements have moved': 'Penalty 20 is more than 5 points slower than penalty 1',
    'Where half of the elements': 'The speed is lower, by any amount',
    'A penalty slightly above 0': 'No penalty is 1.5 points faster than penalty 1',
  },
  planetlab: {
    'Requests are handled faster': 'The saving is above 0',
    'The penalty saves': 'Within 2.5 points of 17 and of 7.5',
    'Just after the failure': 'They take over 104 % of the normal time',
  },
  'dynamic-pools': {
    'Short uptimes':
      'Without delay, speeds differ by less than 5 points. With 50 ms, the speed is below 10 at MTBF 0.1, and above 75 at MTBF 2',
    'Least used is': 'It is faster than both others at every point',
    'The shorter the uptimes':
      "Round robin's lead is over 5 points at MTBF 5, and less than half of that at 0.1",
    'Except for extremely short': 'From MTBF 0.5 on, within 3 points of 60',
  },
  'clean-shutdowns': {
    'The fewer elements':
      'With more clean shutdowns, speed rises and work done falls, with steps back below 2 points',
    'This effect': 'The extra work is strictly in the order least used, round robin, random',
    'The utilization hardly': 'Work done differs by less than 5 points between the intervals',
    'The speed depends':
      'On average, 100 s leaves less than two thirds of the speed at 1 s. With only clean shutdowns, speeds differ by less than 3 points',
  },
  'session-monitoring': {
    'Lost work':
      "Each curve's mean of 40 % divided by the goodput is within 0.75 points of the paper's number",
    'The longer the interval': 'Each curve falls, with steps back below 2 points',
    'Least used is': ranking,
    'How often the registrar': 'Over 90 % remains, with a session keep-alive of 1 s',
  },
  'element-monitoring': {
    'Least used is': ranking,
    'The longer the interval': 'Speed falls with the interval, and rises with the MTBF',
    'For very short uptimes': 'At MTBF 2 s, it is over 1 point lower at 30 s than at 1 s',
  },
  'failure-reports': {
    'If the first report': 'Less than 6 points, for each policy',
    'The more reports': 'The cost of 30 s instead of 1 s rises with the reports, with dips below 3 points',
    'Reports are effective': 'At 30 s, one report gives over 1.5 times the speed of ten',
  },
  'short-and-long': {
    'Users must notice': 'At each size, 30 s instead of 1 s costs over a tenth of the speed',
    'The shorter requests': 'The share of the speed that remains at 30 s rises with the size',
  },
  'abort-and-restart': {
    'Where elements live long':
      'Work done is below 110, and requests of 50 s are less than 10 points slower than those of 10 s',
    'With an uptime of 50 s':
      'From 1 s to 17.5 s, round robin and random gain over 10 points of utilization and lose over 20 of speed, and then use more than least used',
    'With an uptime of 20 s':
      'For 25 s and more, least used peaks between 90 and 97, and the others stay below 85',
    'Least used is': ranking,
  },
  'state-cookies': {
    'The rarer the cookies':
      'Work done rises and speed falls with the interval, with steps back below 2 points. From ten cookies per request down, a shorter MTBF has the same effects',
    'Least used is': ranking,
  },
  'cookies-per-request': {
    'With an uptime of 10': 'Within 0.5 points of 98',
    'A failure costs':
      "The goodput is never 0.5 points below the formula's. At MTBF 1, the loss is over three quarters of the formula's",
    'Unless elements live':
      'From MTBF 5 and up to 98 %, at most five cookies reach the goodput within 0.5 points',
  },
  'failover-mechanisms': {
    'If elements are reliable': 'At MTBF 20, it reaches over 95 % of the speed with ten cookies',
    'State cookies are simple':
      'At MTBF 2, ten cookies give over 1.5 times the speed of abort and restart, and over 80 % of their speed at MTBF 20',
  },
};
