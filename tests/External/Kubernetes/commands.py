"""Runs commands, and waits for conditions."""
import subprocess
import time


def run(*command, text=None, env=None):
    done = subprocess.run([str(word) for word in command], input=text, env=env, text=True, capture_output=True)
    if done.returncode != 0:
        raise OSError(f'{command}: {done.stdout}{done.stderr}')
    return done.stdout


def until(condition):
    """An OSError counts as false, because servers need time to start."""
    deadline, last = time.monotonic() + 180, None
    while time.monotonic() < deadline:
        try:
            if condition():
                return
        except OSError as error:
            last = error
        time.sleep(0.1)
    raise TimeoutError(f'The condition never held. The last error: {last}')
