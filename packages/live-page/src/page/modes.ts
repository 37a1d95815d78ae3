/** What the page says about itself. */
export interface Mode {
  readonly title: string;
  /** What a visitor sees, and what to try. */
  readonly introduction: string;
}

const toTry = 'Kill a server, and watch another one finish its part of the picture.';

export const liveMode: Mode = {
  title: 'RSerPool live: a simulated pool',
  introduction: `A pool of servers paints fractals for two clients. ${toTry}`,
};

/** By the `source` of the command that serves the page. */
export const servedModes: Readonly<Record<string, Mode>> = {
  processes: {
    title: 'RSerPool demo: real processes',
    introduction: `A pool of servers paints fractals and answers pings for two clients. ${toTry}`,
  },
  network: {
    title: 'RSerPool dashboard: your network',
    introduction:
      'The pools as your registrars list them. Select a server to see its details; nothing here changes your network.',
  },
};
