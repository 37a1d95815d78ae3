joblog: joblog.tsv
results: results.csv
time: 10m..2h
keep: 5s
jobs: 1
