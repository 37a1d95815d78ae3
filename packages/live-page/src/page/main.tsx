import { render } from 'preact';
import { Scene } from '../scene/scene.ts';
import { App } from './app.tsx';
import { liveMode, servedModes } from './modes.ts';
import { PlayedApp } from './played-app.tsx';
import { RemotePool } from './remote-pool.ts';

// Commands that serve this page say so on its root element.
const served = servedModes[document.documentElement.dataset['source'] ?? ''];
document.title = (served ?? liveMode).title;
render(
  served === undefined ? (
    <PlayedApp mode={liveMode} begin={(moment) => new Scene(moment)} />
  ) : (
    <App mode={served} source={new RemotePool(location.search)} />
  ),
  document.body,
);
