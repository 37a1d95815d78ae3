id: 161
asap: ['127.0.0.1:0']
enrp: ['127.0.0.1:0']
tls-psk-file: tls-keys.txt
max-bad-reports: 5
timer:
  keepAliveIntervalMs: 2000
limit:
  resolutionsPerSecond: 1000
json: true
