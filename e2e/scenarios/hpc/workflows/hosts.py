"""Runs one function on each named node with submitit, and prints its result and the state that submitit reads from sacct."""

import socket
import sys
import time

import submitit

executor = submitit.AutoExecutor(folder="submitit-logs", cluster="slurm")
jobs = []
for node in sys.argv[1:]:
    executor.update_parameters(timeout_min=5, slurm_mem="200M", slurm_nodelist=node)
    jobs.append(executor.submit(socket.gethostname))
for job in jobs:
    host = job.result()
    while (state := job.get_info(mode="force").get("State")) in (None, "PENDING", "RUNNING"):
        time.sleep(2)
    print(host, state)
