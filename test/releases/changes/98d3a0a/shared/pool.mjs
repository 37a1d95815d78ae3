import { PoolElement, PoolUser, Registrar } from 'rserpool';

export const registrar = await Registrar.start({ asap: '127.0.0.1:3863', enrp: '127.0.0.1:9901' });
const registrars = [registrar.asapAddress];
export const user = new PoolUser({ registrars });
export const register = (options) => PoolElement.register({ registrars, pool: 'p', serve() {}, ...options });
