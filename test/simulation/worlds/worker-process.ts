import { fileURLToPath } from 'node:url';
import { Subprocess } from '@rserpool/runtime/subprocess';

/** A process that answers one task after the other: `process.on('message', (task) => process.send(answer))`. */
export class WorkerProcess<Task extends object, Answer> {
  readonly #child: Subprocess<Answer>;

  /** @param execArgv options of Node beside our own */
  constructor(program: URL, ...execArgv: readonly string[]) {
    const command = [process.execPath, ...process.execArgv, ...execArgv, fileURLToPath(program)];
    this.#child = new Subprocess(command, { stdout: 'inherit', stderr: 'inherit', ipc: true });
  }

  /** @throws Error when the process ends, or does not answer in time: then it is killed */
  async ask(task: Task, limitMs = Infinity): Promise<Answer> {
    const timer = limitMs === Infinity ? undefined : setTimeout(() => this.#child.kill('SIGKILL'), limitMs);
    this.#child.send(task);
    try {
      return await this.#child.messages.take();
    } catch (cause) {
      const { code } = await this.#child.ended;
      throw new Error(`worker ended (${code ?? 'killed'}) with ${JSON.stringify(task)}`, { cause });
    } finally {
      clearTimeout(timer);
    }
  }

  end(): void {
    this.#child.disconnect();
  }
}
