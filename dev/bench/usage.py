"""usage.py FILE COMMAND...: writes what a command and its children used. Node has no getrusage for children."""
import glob
import json
import re
import resource
import subprocess
import sys
import time


def measure_anonymous(pid):
    """KiB of a process tree's memory that is not a mapped file, and that the kernel therefore cannot reclaim."""
    try:
        with open(f"/proc/{pid}/status") as status:
            total = sum(map(int, re.findall(r"^Rss(?:Anon|Shmem):\s+(\d+)", status.read(), re.MULTILINE)))
        for path in glob.glob(f"/proc/{pid}/task/*/children"):
            with open(path) as children:
                total += sum(map(measure_anonymous, children.read().split()))
        return total
    except (FileNotFoundError, ProcessLookupError):
        return 0


start = time.monotonic()
child = subprocess.Popen(sys.argv[2:], close_fds=False)
anonymous = 0
while child.poll() is None:
    anonymous = max(anonymous, measure_anonymous(child.pid))
    time.sleep(0.1)
used = resource.getrusage(resource.RUSAGE_CHILDREN)
usage = {
    "wall": time.monotonic() - start,
    "cpu": used.ru_utime + used.ru_stime,
    "peak": used.ru_maxrss / 1024,
    "anonymous": anonymous / 1024,
}
with open(sys.argv[1], "w") as file:
    json.dump(usage, file)
sys.exit(child.returncode)
