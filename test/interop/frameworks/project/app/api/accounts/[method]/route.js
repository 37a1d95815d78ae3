// Reads the login as Next.js applications do: `cookies()` finds the request in an AsyncLocalStorage.
import { cookies } from 'next/headers';
import { handler } from 'rserpool/rpc/handler';

const currentLogin = async () => (await cookies()).get('login')?.value;

class Account {
  async whoAmI(_, call) {
    return { hook: call.user, handler: await currentLogin() };
  }

  async pay(_, call) {
    return { step: await call.step('charge', currentLogin), afterStep: await currentLogin() };
  }
}

export const POST = handler(Account, {
  pool: 'accounts',
  key: 'ab'.repeat(32),
  methods: ['whoAmI', 'pay'],
  maxConcurrentCalls: 5,
  async around(call, next) {
    call.user = await currentLogin();
    return next();
  },
  owner: currentLogin,
});
