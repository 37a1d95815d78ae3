import { render } from 'preact';
import { App } from '../page/app.tsx';
import { Player } from '../page/player.ts';
import { MixedScene } from './mixed-scene.ts';

// `npm run worlds` prints the address of this page: world.html?minutes=10#seed=4711&at=71.2
const minutes = Number(new URLSearchParams(location.search).get('minutes') ?? 10);
const player = new Player(location.hash, ({ seed, timeMs }) => new MixedScene(seed, minutes, timeMs));
const mode = {
  title: document.title,
  introduction: 'A seeded test world with its faults. It stops where an invariant is violated.',
};
render(<App source={player} mode={mode} />, document.body);
