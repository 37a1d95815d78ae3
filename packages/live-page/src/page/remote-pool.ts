import type { Picture } from '../pictures.ts';
import type { ComponentView, Deed, Note, PoolView } from '../view.ts';
import { RemotePictures } from './remote-pictures.ts';
import type { Source, Traffic } from './source.ts';

/** How soon to connect again where the browser gives up: a proxy has answered in the place of the command. */
const reconnectMs = 2_000;
const keptRefusals = 10;

/** Shows the pool of the command that served this page. */
export class RemotePool implements Source {
  problem: string | undefined = 'Connecting …';
  beganAtMs: number | undefined;
  #view: PoolView = { nowMs: 0, components: [], notes: [], totals: [] };
  #painted: RemotePictures | undefined;
  #refusals: readonly Note[] = [];
  #onNews: () => void = () => undefined;
  /** With the token, which every request needs. */
  readonly #query: string;

  /** @param query of the page's address */
  constructor(query: string) {
    this.#query = query;
  }

  get view(): PoolView {
    const notes = [...this.#view.notes, ...this.#refusals];
    return { ...this.#view, notes: notes.sort((left, right) => left.atMs - right.atMs) };
  }

  get pictures(): ReadonlyMap<string, Picture> | undefined {
    return this.#painted?.pictures;
  }

  get traffic(): Traffic | undefined {
    return this.#painted;
  }

  follow(onNews: () => void): () => void {
    this.#onNews = onNews;
    let timer = 0;
    let events: EventSource;
    const connect = (): void => {
      events = new EventSource(`views${this.#query}`);
      events.onmessage = ({ data }) => {
        const view: unknown = JSON.parse(String(data));
        if (!isPoolView(view)) return;
        if (this.problem !== undefined) this.beganAtMs = Date.now() - view.nowMs;
        this.problem = undefined;
        this.#view = withUnfit(view);
        if (view.pictures !== undefined) this.#painted ??= new RemotePictures();
        for (const picture of view.pictures ?? []) this.#painted?.add(picture);
        onNews();
      };
      events.onerror = () => {
        this.problem = 'Connection lost, trying again …';
        onNews();
        if (events.readyState === EventSource.CLOSED) timer = setTimeout(connect, reconnectMs);
      };
    };
    connect();
    return () => {
      clearTimeout(timer);
      events.close();
    };
  }

  act(deeds: readonly Deed[]): void {
    for (const deed of deeds) void this.#post(deed);
  }

  async #post(deed: Deed): Promise<void> {
    const answer = await fetch(`act${this.#query}`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(deed),
    }).then(
      async (response) => (response.ok ? undefined : response.text()),
      () => 'the command cannot be reached',
    );
    if (answer === undefined) return;
    const refusal: Note = {
      atMs: this.#view.nowMs,
      who: deed.who,
      event: { type: 'remark', mood: 'bad', text: answer.trim() },
    };
    this.#refusals = [...this.#refusals, refusal].slice(-keptRefusals);
    this.#onNews();
  }
}

/** A server keeps its place on the map when it falls sick. */
function withUnfit(view: PoolView): PoolView {
  if (view.unfit === undefined) return view;
  const placeOf = ({ kind, pool, name, title = name }: ComponentView): string =>
    kind === 'element' ? `${pool ?? ''}\0${title}` : '';
  const components = [...view.components, ...view.unfit].sort(
    (one, other) => Number(placeOf(one) > placeOf(other)) - Number(placeOf(one) < placeOf(other)),
  );
  return { ...view, components };
}

/** The command and this page are of the same version, so what looks like a view is one. */
function isPoolView(value: unknown): value is PoolView {
  return typeof value === 'object' && value !== null && 'components' in value;
}
