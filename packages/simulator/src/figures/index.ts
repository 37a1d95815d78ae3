// What `rserpool sim` needs beyond the published `rserpool/simulator`.
export { chosenExperiments } from './chosen-experiments.ts';
export { changesComment, earlierFigure, type TabledResult, writeFigure } from './figure-files.ts';
export { checkRequestFiles, writeRequestFiles } from './request-files.ts';
export { assumptionsOf } from '../workload/assumptions.ts';
export { plotsNeed } from '../drawing.ts';
