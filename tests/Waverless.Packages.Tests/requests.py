"""Sends requests until a file exists, and prints how many failed: requests.py URL FILE"""

import collections
import itertools
import os
import sys
import threading
import urllib.error
import urllib.request

url, end = sys.argv[1:]
results = collections.Counter()


def send(caller):
    for number in itertools.count():
        if os.path.exists(end):
            return
        seat = f"seat-{caller}-{number}"
        # The balancer repeats a POST only if it has an idempotency key.
        headers = {"Idempotency-Key": seat}
        request = urllib.request.Request(f"{url}?seat={seat}", b"", headers)
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                results[response.read().decode() == f"{seat} is yours for 15 minutes"] += 1
        except urllib.error.HTTPError as error:
            results[False] += 1
            print(error.code, error.read().decode(), flush=True)
        except OSError as error:
            results[False] += 1
            print(error, flush=True)


callers = [threading.Thread(target=send, args=[caller]) for caller in range(4)]
for caller in callers:
    caller.start()
for caller in callers:
    caller.join()
print(f"{results[True]} requests succeeded, {results[False]} failed", flush=True)
