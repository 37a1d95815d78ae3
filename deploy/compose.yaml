# Two registrars and three servers on one machine, with TLS and roles:
#   npx --no-install rserpool keys
#   docker build --tag orders:1 .
#   KEYS_OWNER=$(id -u) docker compose up
x-process: &process
  image: orders:1
  user: ${KEYS_OWNER:?only the owner of the folder keys can read it}
  restart: always
  stop_grace_period: 20s # it takes up to 10 seconds to leave in order
  environment:
    RSERPOOL_CREDENTIAL: /credential
    RSERPOOL_REGISTRAR: registrar-1,registrar-2
    RSERPOOL_SCOPE: production

x-registrar: &registrar
  <<: *process
  volumes: ['./keys/registrar:/credential:ro']
  healthcheck:
    test: [CMD, node, -e, "fetch('http://127.0.0.1:9090/readyz').then(({ ok }) => process.exit(ok ? 0 : 1))"]
    interval: 5s

services:
  registrar-1:
    <<: *registrar
    command: rserpool registrar --asap 0.0.0.0 --enrp 0.0.0.0 --http 0.0.0.0 --peer registrar-2
  registrar-2:
    <<: *registrar
    command: rserpool registrar --asap 0.0.0.0 --enrp 0.0.0.0 --http 0.0.0.0 --peer registrar-1

  orders:
    <<: *process
    command: node server.mjs
    volumes: ['./keys/server:/credential:ro']
    deploy:
      replicas: 3
