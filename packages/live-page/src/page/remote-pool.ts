import type { Picture } from '../pictures.ts';
import { actionSentence } from '../sentences.ts';
import type { ComponentView, Deed, PoolView } from '../view.ts';
import { agedView, type Contact, type Freshness, freshnessOf } from './freshness.ts';
import { RemotePictures } from './remote-pictures.ts';
import type { Source, Traffic } from './source.ts';

/** How soon to connect again after the views have stopped. */
const reconnectMs = 2_000;
/** How often the age of a view is drawn while no other one comes. */
const ageRedrawMs = 500;

/** Shows the pool of the command that served this page. */
export class RemotePool implements Source {
  beganAtMs: number | undefined;
  /** What was last done on this page, since it was loaded. */
  #ownAction: string | undefined;
  #view: PoolView = { nowMs: 0, components: [], notes: [], totals: [] };
  #connection: Contact['connection'] = 'connecting';
  /** When the latest view arrived, by the time of day, which also passes while the computer sleeps. */
  #viewAtMs: number | undefined;
  #painted: RemotePictures | undefined;
  #onNews: () => void = () => undefined;
  /** With the token, which every request needs. */
  readonly #query: string;

  /** @param query of the page's address */
  constructor(query: string) {
    this.#query = query;
  }

  get view(): PoolView {
    return this.freshness.isOld ? agedView(this.#view, this.#silentForMs ?? 0) : this.#view;
  }

  get freshness(): Freshness {
    return freshnessOf(this.#view, { connection: this.#connection, silentForMs: this.#silentForMs });
  }

  get lastAction(): string | undefined {
    const { lastDeed } = this.#view;
    return this.#ownAction ?? (lastDeed && `${actionSentence([lastDeed])}.`);
  }

  get pictures(): ReadonlyMap<string, Picture> | undefined {
    return this.#painted?.pictures;
  }

  get traffic(): Traffic | undefined {
    return this.#painted;
  }

  get #silentForMs(): number | undefined {
    return this.#viewAtMs === undefined ? undefined : Date.now() - this.#viewAtMs;
  }

  follow(onNews: () => void): () => void {
    this.#onNews = onNews;
    let reconnectTimer = 0;
    let isStopped = false;
    let events: EventSource;
    const ageTimer = setInterval(() => {
      if (this.freshness.isOld) onNews();
    }, ageRedrawMs);
    const stop = (): void => {
      isStopped = true;
      clearTimeout(reconnectTimer);
      clearInterval(ageTimer);
      events.close();
    };
    const connect = (): void => {
      events = new EventSource(`views${this.#query}`);
      events.onmessage = ({ data }) => {
        const view: unknown = JSON.parse(String(data));
        if (!isPoolView(view)) return;
        this.#onView(view);
        if (view.phase === 'ended') stop();
        onNews();
      };
      events.onerror = () => {
        events.close();
        this.#connection = 'lost';
        onNews();
        reconnectLater();
      };
    };
    const reconnectLater = (): void => {
      reconnectTimer = setTimeout(() => void reconnect(), reconnectMs);
    };
    // It asks with fetch first, because an EventSource does not tell why it fails.
    const reconnect = async (): Promise<void> => {
      const response = await fetch(`.${this.#query}`, { method: 'HEAD' }).catch(() => undefined);
      if (isStopped) return;
      this.#connection = response?.status === 403 ? 'rejected' : 'lost';
      onNews();
      if (response === undefined || this.#connection === 'rejected') reconnectLater();
      else connect();
    };
    connect();
    return stop;
  }

  #onView(view: PoolView): void {
    this.#viewAtMs = Date.now();
    if (this.#connection !== 'open') this.beganAtMs = this.#viewAtMs - view.nowMs;
    this.#connection = 'open';
    this.#view = withUnfit(view);
    if (view.pictures !== undefined) this.#painted ??= new RemotePictures();
    for (const picture of view.pictures ?? []) this.#painted?.add(picture);
  }

  act(deeds: readonly Deed[]): void {
    void Promise.all(deeds.map((deed) => this.#post(deed))).then((rejections) => {
      const done = deeds.filter((_, index) => rejections[index] === undefined);
      const sentences = new Set([done.length === 0 ? undefined : `${actionSentence(done)}.`, ...rejections]);
      this.#ownAction = [...sentences].filter((sentence) => sentence !== undefined).join(' ');
      this.#onNews();
    });
  }

  /** @returns why the deed was not done */
  async #post(deed: Deed): Promise<string | undefined> {
    try {
      const response = await fetch(`act${this.#query}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(deed),
      });
      return response.ok ? undefined : (await response.text()).trim();
    } catch {
      return 'The demo cannot be reached.';
    }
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
