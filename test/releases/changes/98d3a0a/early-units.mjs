import { register, user } from './shared/pool.mjs';

const server = await register({ policy: { name: 'least-used', load: 0xffffffff } });
console.log('a full load:', server.state.policy.load, (await user.resolve('p'))[0].policy.load);
const lasting = register({ pool: 'lasting', registrationLifeMs: 20_000_000 }).then(() =>
  user.resolve('lasting'),
);
console.log(
  'a life of 20,000 s:',
  await lasting.then(
    ([one]) => one.registrationLifeMs,
    ({ code }) => code,
  ),
);
process.exit();
