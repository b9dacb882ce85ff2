"""The Python program that id-limit.test.mjs runs. The end of the `with` block raises the first failure."""

import os
import sys

from ottla import Ottla

with Ottla(os.environ["OTTLA_URL"]).producer("t") as producer:
    for line in sys.stdin:
        producer.send(line.rstrip(), id=line.split()[0])
