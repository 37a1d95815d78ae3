import { writeFile } from 'node:fs/promises';
import { reportUserStatus } from '@rserpool/operations';
import { PoolUser } from '@rserpool/pool';
import { withSctpByDefault } from '@rserpool/pool/internal';
import { computeFractal, type FractalPicture, fractalPool, mandelbrotSet } from '@rserpool/services';
import { fractalPpid, idText } from '@rserpool/wire';
import { ExitCode } from '../exit-code.ts';
import { defineCommand } from '../program/define-command.ts';
import { deadlineSetting, patience } from '../settings/deadline-setting.ts';
import { duration, integer, parsed, text, withDefault } from '../settings/setting.ts';
import { clientOptions, clientSettings, statusReportSettings } from '../settings/shared-settings.ts';
import { clientPolicySettings, loadPolicies } from '../settings/policy-settings.ts';

const { c1Real, c1Imaginary, c2Real, c2Imaginary } = mandelbrotSet;
/** Points on one side of a picture of `rserpool fractal`. */
const maxSide = 8_192;

/** `rserpool fractal`: a pool computes a picture, whatever happens to its elements. */
export const fractalCommand = defineCommand({
  name: 'fractal',
  summary: 'let a pool compute a picture, coloured by the servers that did the work',
  arguments: [],
  settings: {
    output: withDefault(text('<file>', 'PNG file to write'), 'fractal.png'),
    width: withDefault(
      integer('<points>', 'width of the picture', { min: 1, max: maxSide }),
      mandelbrotSet.width,
    ),
    height: withDefault(
      integer('<points>', 'height of the picture', { min: 1, max: maxSide }),
      mandelbrotSet.height,
    ),
    iterations: withDefault(
      integer('<n>', 'maximum iterations for a point; more take longer', { min: 1, max: 1_000_000 }),
      mandelbrotSet.maxIterations,
    ),
    region: parsed('<re,im,re,im>', 'two opposite corners (default: the whole Mandelbrot set)', corners),
    ...clientSettings,
    ...clientPolicySettings,
    ...statusReportSettings,
    pool: withDefault(text('<handle>', 'pool handle'), fractalPool),
    silence: withDefault(
      duration('<time>', 'switch to another server after this long without a part of the picture', {
        minMs: 1,
      }),
      5_000,
    ),
    deadline: deadlineSetting,
  },
  logLevel: 'warn',
  examples: [
    ['fractal', 'write the Mandelbrot set to fractal.png'],
    [
      'fractal --width 1600 --height 1000 --iterations 50000',
      'take longer: stop a server meanwhile, and see where another one continued',
    ],
    ['fractal --region 1.25,0.02,1.26,0.03', 'look closer'],
  ],
  async run({ log, interruption, output }, values) {
    const policies = await loadPolicies(values);
    const user = new PoolUser({ log, policies, ...withSctpByDefault(clientOptions(values, 'connects')) });
    const reporter = reportUserStatus(user, fractalPpid, values, log);
    const [real, imaginary, real2, imaginary2] = values.region ?? [c1Real, c1Imaginary, c2Real, c2Imaginary];
    const parameters = {
      ...mandelbrotSet,
      width: values.width,
      height: values.height,
      maxIterations: values.iterations,
      ...{ c1Real: real, c1Imaginary: imaginary, c2Real: real2, c2Imaginary: imaginary2 },
    };
    try {
      const picture = await computeFractal(user, parameters, {
        pool: values.pool,
        silenceTimeoutMs: values.silence,
        ...patience(values),
        signal: interruption.signal,
        onSession: (session) =>
          session.on('failover', ({ from, to, reason, tookMs }) =>
            output.line(
              `server ${idText(to.elementId)} continues after ${tookMs.toFixed(0)} ms: ${idText(from.elementId)} ${reason}`,
            ),
          ),
      });
      await writeFile(values.output, await toPng(picture));
      output.table(['server', 'points', 'share'], shares(picture));
      output.line(`wrote ${values.output}`);
      if (picture.missingPoints === 0) return ExitCode.ok;
      log('error', 'the picture is incomplete', { missingPoints: picture.missingPoints });
      return ExitCode.failure;
    } finally {
      await reporter?.stop();
      await user.close();
    }
  },
});

function corners(text: string): readonly [number, number, number, number] {
  const [a = NaN, b = NaN, c = NaN, d = NaN, ...others] = text.split(',').map(Number);
  if ([a, b, c, d].every(Number.isFinite) && others.length === 0) return [a, b, c, d];
  throw new Error(`expected four numbers such as 1.25,0.02,1.26,0.03, got '${text}'`);
}

function shares({ elementIds, elements }: FractalPicture): string[][] {
  return elementIds.map((id, index) => {
    const points = elements.reduce((count, element) => (element === index + 1 ? count + 1 : count), 0);
    return [idText(id), String(points), `${((100 * points) / elements.length).toFixed(1)} %`];
  });
}

/** Told apart without colour vision too (Okabe and Ito); a point that took more iterations is lighter, and one that never left is black. */
const colours = [
  [86, 180, 233],
  [230, 159, 0],
  [0, 158, 115],
  [204, 121, 167],
  [240, 228, 66],
  [213, 94, 0],
] as const;

async function toPng({ parameters, iterations, elements }: FractalPicture): Promise<Uint8Array> {
  const { encode } = await import('fast-png'); // here, because it would take a tenth of the start of every command
  const { width, height, maxIterations } = parameters;
  const data = new Uint8Array(3 * iterations.length);
  for (const [index, count] of iterations.entries()) {
    if (count >= maxIterations) continue;
    const colour = colours[((elements[index] ?? 1) - 1) % colours.length] ?? colours[0];
    const brightness = 0.3 + 0.7 * Math.sqrt(Math.log1p(count) / Math.log1p(maxIterations));
    data.set(
      colour.map((channel) => channel * brightness),
      3 * index,
    );
  }
  return encode({ width, height, data, channels: 3 });
}
