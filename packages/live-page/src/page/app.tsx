import type { JSX } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Deed, PoolView } from '../view.ts';
import { totalLabel, totalValue } from '../wording.ts';
import { About } from './about.tsx';
import { Legend } from './legend.tsx';
import { PoolMap } from './map.tsx';
import type { Mode } from './modes.ts';
import { buttonsFor, Messages, Notes, SelectedControls } from './panels.tsx';
import { Pictures } from './pictures.tsx';
import { neighbour } from './places.ts';
import { TimeRail } from './player-controls.tsx';
import { Player } from './player.ts';
import type { Source } from './source.ts';
import { stories } from './stories.ts';

/** The page: the same for each source. Only a player has a list of messages, and a time to go back to. */
export function App({ source, mode }: { readonly source: Source; readonly mode: Mode }): JSX.Element {
  const [, setRedraws] = useState(0);
  const [chosen, setChosen] = useState('');
  const map = useRef<HTMLDivElement>(null);
  const redraw = (): void => setRedraws((count) => count + 1);
  const doDeeds = (deeds: readonly Deed[]): void => {
    source.act(deeds);
    redraw();
  };
  const player = source instanceof Player ? source : undefined;
  const { problem, pictures, view } = source;
  const selected = selectedOf(view, chosen);

  useEffect(() => source.follow(redraw), [source]);
  useEffect(() => {
    // Lines follow the components when the browser moves them.
    const observer = new ResizeObserver(redraw);
    if (map.current !== null) observer.observe(map.current);
    return () => observer.disconnect();
  }, []);
  useKeys(({ key, target }) => {
    if (key.startsWith('Arrow') && map.current !== null) {
      const next = neighbour(map.current, selected?.name ?? '', key);
      next?.focus();
      next?.click();
      return true;
    }
    if (key === '/') {
      const filter = document.querySelector<HTMLElement>('.filter input');
      filter?.focus();
      return filter !== null;
    }
    if (key === ' ' && player !== undefined) {
      // It presses other buttons.
      if (target instanceof HTMLButtonElement && target.name === '') return false;
      player.isPlaying = !player.isPlaying;
      redraw();
      return true;
    }
    const story = stories[Number(key) - 1];
    const button = buttonsFor(selected).find((other) => other.key === key);
    if (story !== undefined) doDeeds(story.deeds(view));
    if (button !== undefined && selected !== undefined) doDeeds([{ verb: button.verb, who: selected.name }]);
    return story !== undefined || button !== undefined;
  });

  return (
    <>
      <Header mode={mode} problem={problem} view={view} />
      <main class={player !== undefined ? '' : pictures === undefined ? 'watching' : 'painting'}>
        <section class="panel stage" aria-label="The pool">
          <Stories view={view} onDeeds={doDeeds} />
          <PoolMap
            map={map}
            view={view}
            selected={selected?.name}
            onSelect={setChosen}
            traffic={source.traffic}
          />
          {selected !== undefined && <SelectedControls selected={selected} onDeeds={doDeeds} />}
          <Legend view={view} hasTraffic={source.traffic !== undefined} />
        </section>
        {pictures !== undefined && <Pictures pictures={pictures} />}
        {player !== undefined && <TimeRail player={player} onChange={redraw} />}
        <Notes notes={view.notes} beganAtMs={source.beganAtMs} />
        {player !== undefined && <Messages world={player.world} />}
      </main>
    </>
  );
}

/** What the visitor has chosen, while it is there. */
function selectedOf({ components }: PoolView, chosen: string): PoolView['components'][number] | undefined {
  return components.find(({ name }) => name === chosen) ?? components.find(({ kind }) => kind === 'element');
}

interface StoriesProperties {
  readonly view: PoolView;
  readonly onDeeds: (deeds: readonly Deed[]) => void;
}

/** Nothing can be done in a network, which the page only watches. */
function Stories({ view, onDeeds }: StoriesProperties): JSX.Element | null {
  if (!view.components.some(({ verbs }) => verbs.length > 0)) return null;
  return (
    <div class="buttons">
      {stories.map(({ title, deeds }, index) => (
        <button key={title} type="button" onClick={() => onDeeds(deeds(view))}>
          {title} <kbd>{index + 1}</kbd>
        </button>
      ))}
    </div>
  );
}

interface HeaderProperties {
  readonly mode: Mode;
  readonly problem: string | undefined;
  readonly view: PoolView;
}

function Header({ mode, problem, view }: HeaderProperties): JSX.Element {
  return (
    <header>
      <h1>{mode.title}</h1>
      <strong role="status">{problem}</strong>
      <Totals view={view} />
      <p>{mode.introduction}</p>
      <About />
    </header>
  );
}

function Totals({ view }: { readonly view: PoolView }): JSX.Element {
  return (
    <dl class="totals">
      {view.totals.map((total) => (
        <div key={total.of}>
          <dt>{totalLabel(total)}</dt>
          <dd>{totalValue(total)}</dd>
        </div>
      ))}
    </dl>
  );
}

/** @param onPressed returns whether the key means something here */
function useKeys(onPressed: (event: KeyboardEvent) => boolean): void {
  useLayoutEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (event.target instanceof Element && isKeyOf(event.target, event.key)) return;
      if (onPressed(event)) event.preventDefault();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  });
}

/** Whether what has the focus needs this key itself: to write, to change its value, or to scroll. */
function isKeyOf(target: Element, key: string): boolean {
  if (target.matches('[type=search]')) return key !== 'ArrowDown'; // which leads to what it found
  if (target.matches('summary')) return key === ' ';
  const isMoving = key === ' ' || key.startsWith('Arrow');
  return target.matches('select') || (isMoving && target.closest('input, ol, pre') !== null);
}
