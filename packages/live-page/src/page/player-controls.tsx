import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import type { Player } from './player.ts';

interface PlayerProperties {
  readonly player: Player;
  readonly onChange: () => void;
}

function PlayerControls({ player, onChange }: PlayerProperties): JSX.Element {
  const [link, setLink] = useState<{ readonly hash: string; readonly label: string }>();
  const copy = async (): Promise<void> => {
    player.isPlaying = false; // so that the page goes on showing what the link shows
    const { hash } = player;
    if (location.hash !== hash) history.replaceState(null, '', hash);
    onChange();
    try {
      await navigator.clipboard.writeText(location.href);
      setLink({ hash, label: 'Link copied' });
    } catch {
      setLink({ hash, label: 'Link in address bar' }); // a browser may lack or deny the clipboard
    }
  };
  return (
    <div class="buttons">
      <button
        type="button"
        class="play"
        onClick={() => {
          player.isPlaying = !player.isPlaying;
          onChange();
        }}
      >
        {player.isPlaying ? 'Pause' : 'Play'} <kbd>space</kbd>
      </button>
      <label>
        <span>speed</span>{' '}
        <select
          aria-label="speed"
          value={String(player.speed)}
          onChange={({ currentTarget }) => {
            player.speed = Number(currentTarget.value);
            onChange();
          }}
        >
          <option value="0.1">1/10</option>
          <option value="0.5">1/2</option>
          <option value="1">1</option>
          <option value="3">3</option>
        </select>
      </label>
      <button type="button" class="link" onClick={() => void copy()}>
        {link?.hash === player.hash ? link.label : 'Link to this moment'}
      </button>
    </div>
  );
}

/** A slider into the past, with a mark for everything that a visitor did. */
export function TimeRail({ player, onChange }: PlayerProperties): JSX.Element {
  const { timeMs, endMs } = player;
  return (
    <section class="panel rail" aria-label="Time">
      <PlayerControls player={player} onChange={onChange} />
      <output>{(player.world.nowMs / 1_000).toFixed(1)} s</output>
      <div class="slider">
        <input
          type="range"
          aria-label="Time in seconds"
          min={0}
          max={endMs / 1_000}
          step={0.1}
          value={timeMs / 1_000}
          onInput={({ currentTarget }) => {
            player.isPlaying = false; // or the scene would outrun the arrow keys
            player.goTo(Math.round(currentTarget.valueAsNumber * 1_000));
            onChange();
          }}
        />
        {player.actions.map(({ atMs, verb }, index) => (
          <i
            key={index}
            class={verb === 'start' || verb === 'wake' ? 'good' : 'bad'}
            style={{ left: `${(100 * atMs) / endMs}%` }}
          />
        ))}
      </div>
    </section>
  );
}
