from driver import Held


def held(lock, not_held):
    """The hold of a lock whose release raises `not_held` if the lease has ended."""

    def release():
        try:
            lock.release()
            return "removed"
        except not_held:
            return "not-held"

    return Held(release)
