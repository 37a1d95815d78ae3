import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import type { Release } from '@rserpool/testkit/releases';
import type { TestProjectInlineConfiguration } from 'vitest/config';
import { createVitest } from 'vitest/node';
import type { TestModule, Vitest } from 'vitest/node';
import { versions } from '../versions.ts';
import { nameOf } from './judge.ts';
import type { FileResult, TestFile } from './judge.ts';
import { redirectSources } from './redirect.ts';

/** An error as it comes from Vitest's workers. */
interface ReportedError {
  readonly message?: string | undefined;
  readonly stack?: string | undefined;
  readonly diff?: string | undefined;
  readonly VITEST_TEST_PATH?: string;
}

/** Vitest, with a project for each release. */
export class TestRunner implements AsyncDisposable {
  readonly #vitest: Vitest;
  readonly #project: string;

  private constructor(vitest: Vitest, project: string) {
    this.#vitest = vitest;
    this.#project = project;
  }

  /** @param project has the packed build, and a folder with the tests of each release */
  static async start(project: string, files: readonly TestFile[]): Promise<TestRunner> {
    const onTestModuleEnd = (module: TestModule): void => {
      const file = files.find((one) => pathOf(project, one) === module.moduleId);
      const { tests } = resultOf(module, []);
      const seconds = (module.diagnostic().duration / 1000).toFixed(1);
      console.log(`${file ? nameOf(file) : module.moduleId}: ${tests.length} tests ran, ${seconds} s`);
    };
    const vitest = await createVitest('test', {
      config: false,
      root: project,
      watch: false,
      maxWorkers: 4, // the tests mostly wait
      reporters: [{ onTestModuleEnd }],
      projects: [...new Set(files.map(({ release }) => release))].map((release) =>
        configure(project, release),
      ),
    });
    await vitest.standalone();
    return new TestRunner(vitest, project);
  }

  /** @returns a result for each file, also if it could not be loaded or its worker died */
  async run(files: readonly TestFile[]): Promise<Map<TestFile, FileResult>> {
    const paths = files.map((file) => pathOf(this.#project, file));
    const { testModules, unhandledErrors } = await this.#vitest.runTestSpecifications(
      files.map((file) =>
        this.#vitest.getProjectByName(file.release).createSpecification(pathOf(this.#project, file)),
      ),
    );
    const results = new Map<TestFile, FileResult>();
    for (const file of files) {
      const path = pathOf(this.#project, file);
      // An error that names no file counts against all.
      const unhandled = (unhandledErrors as ReportedError[]).filter(
        ({ VITEST_TEST_PATH: origin = '' }) => origin === path || !paths.includes(origin),
      );
      results.set(
        file,
        resultOf(
          testModules.find(({ moduleId }) => moduleId === path),
          unhandled,
        ),
      );
    }
    return results;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#vitest.close();
  }
}

function configure(project: string, release: Release): TestProjectInlineConfiguration {
  const { compatibility } = versions[release];
  return {
    plugins: [redirectSources(project, release)],
    test: {
      name: release,
      root: join(project, release),
      env: compatibility ? { RSERPOOL_COMPATIBILITY: compatibility } : {}, // a test's processes inherit it
      setupFiles: ['scripts', 'test']
        .map((folder) => join(project, release, folder, 'property-tests.ts'))
        .filter(existsSync),
      testTimeout: 120_000, // as in the releases: it only ends what hangs
      hookTimeout: 120_000,
      // Node loads these faster than Vitest does, and they do not import the library.
      server: { deps: { external: [/packages\/(wire|core|sctp|transport|world|testkit|capture)\/dist\//] } },
    },
  };
}

function pathOf(project: string, { release, path }: TestFile): string {
  return join(project, release, 'packages', `${path.replace('/', '/test/')}.test.ts`);
}

function resultOf(module: TestModule | undefined, unhandled: readonly ReportedError[]): FileResult {
  const suites = module === undefined ? [] : [module, ...module.children.allSuites()];
  return {
    tests: [...(module?.children.allTests() ?? [])]
      .filter((test) => ['passed', 'failed'].includes(test.result().state))
      .map((test) => ({ name: test.fullName, errors: (test.result().errors ?? []).map(errorText) })),
    errors: [...suites.flatMap((suite) => suite.errors()), ...unhandled].map(errorText),
  };
}

function errorText({ message, stack, diff }: ReportedError): string {
  const place = /packages\/\S+\.test\.ts:\d+/.exec(stack ?? '')?.[0];
  return stripVTControlCharacters([message, diff, place && `at ${place}`].filter(Boolean).join('\n'));
}
