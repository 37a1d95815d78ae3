import { Subprocess } from '@rserpool/runtime/subprocess';

/** A line that the program printed; its fields beside `event` are in the head of usrsctp-peer.c. */
export interface UsrsctpEvent {
  readonly event: string;
  readonly [field: string]: string | number | boolean;
}

/** The C program as a process, which the test tells what to do. */
export class UsrsctpPeer {
  readonly #child: Subprocess;

  /** Resolves when it listens. @param options of the command line */
  static async start(
    program: string,
    options: readonly string[],
    within: readonly string[] = [],
  ): Promise<UsrsctpPeer> {
    const peer = new UsrsctpPeer([...within, program, ...options]);
    const { rawSocket } = await peer.next('ready');
    if (rawSocket === false) return peer;
    peer.kill();
    throw new Error('usrsctp may open raw sockets: nothing would show that it speaks over UDP');
  }

  private constructor(command: readonly string[]) {
    this.#child = new Subprocess(command, { stderr: 'inherit' });
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** One of the commands in the head of usrsctp-peer.c. */
  tell(command: string): void {
    void this.#child.write(`${command}\n`);
  }

  /** Takes the first event of that kind, and of those with which `wanted` agrees; earlier ones of other kinds stay. */
  async next(
    event: string,
    wanted: (found: UsrsctpEvent) => boolean = () => true,
    longestWaitMs = 20_000,
  ): Promise<UsrsctpEvent> {
    const { stdout } = this.#child;
    const parse = (line: string): UsrsctpEvent => JSON.parse(line) as UsrsctpEvent; // our own program's
    const isIt = (line: string): boolean => parse(line).event === event && wanted(parse(line));
    return parse(
      await stdout.take(isIt, AbortSignal.timeout(longestWaitMs)).catch((cause: unknown) => {
        throw new Error(`usrsctp-peer: expected "${event}", got ${stdout.items.join('\n')}`, { cause });
      }),
    );
  }

  /** Tells and takes the answer. */
  ask(command: string, event: string): Promise<UsrsctpEvent> {
    this.tell(command);
    return this.next(event);
  }

  /** Ends it; what it has received so far. */
  async quit(): Promise<UsrsctpEvent> {
    return await this.ask('quit', 'end');
  }

  /** As a machine that loses its power: no peer is told. */
  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /** Resolves when the process has gone. */
  async gone(): Promise<void> {
    await this.#child.ended;
  }
}
