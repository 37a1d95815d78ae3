import { render } from 'preact';
import { PlayedApp } from '../page/played-app.tsx';
import { MixedScene } from './mixed-scene.ts';

// `npm run worlds` prints the address of this page: world.html?minutes=10#seed=4711&at=71.2
const minutes = Number(new URLSearchParams(location.search).get('minutes') ?? 10);
const mode = {
  title: document.title,
  introduction: 'A seeded test world with its faults. It stops where an invariant is violated.',
};
render(
  <PlayedApp mode={mode} begin={({ seed, timeMs }) => new MixedScene(seed, minutes, timeMs)} />,
  document.body,
);
