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
        body = f"seat-{caller}-{number}".encode()
        # The balancer repeats a POST only if it has an idempotency key.
        headers = {"Content-Type": "text/plain", "Idempotency-Key": body.decode()}
        request = urllib.request.Request(url, body, headers)
        try:
            with urllib.request.urlopen(request, timeout=60) as response:
                results[response.read() == body + b" is yours for 15 minutes"] += 1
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
