import { render } from 'preact';
import { Scene } from '../scene/scene.ts';
import { App } from './app.tsx';
import { liveMode, servedModes } from './modes.ts';
import { Player } from './player.ts';
import { RemotePool } from './remote-pool.ts';

// Commands that serve this page say so on its root element.
const served = servedModes[document.documentElement.dataset['source'] ?? ''];
const mode = served ?? liveMode;
const source =
  served === undefined
    ? new Player(location.hash, (moment) => new Scene(moment))
    : new RemotePool(location.search);
document.title = mode.title;
render(<App source={source} mode={mode} />, document.body);
