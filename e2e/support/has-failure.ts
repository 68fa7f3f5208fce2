const HOOKS = ["beforeAll", "beforeEach", "afterEach", "afterAll"] as const;

/** Mocha's types lack this method. */
interface WithHooks {
  getHooks(name: (typeof HOOKS)[number]): readonly Mocha.Hook[];
}

/** Whether a test or a hook in the suite has failed so far. Tests that were skipped or left out by --grep do not count. */
export function hasFailure(suite: Mocha.Suite): boolean {
  const hooks = HOOKS.flatMap((name) => (suite as Mocha.Suite & WithHooks).getHooks(name));
  return [...suite.tests, ...hooks].some((one) => one.isFailed()) || suite.suites.some(hasFailure);
}
