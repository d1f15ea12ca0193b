"""Runs the orders in a pool: python pools.py multiprocessing|gevent|eventlet."""

import sys
from importlib import import_module

if sys.argv[1] == "gevent":
    import_module("gevent.monkey").patch_all()
    new_pool = import_module("gevent.pool").Pool
    size = 150  # more than the limit of connections
elif sys.argv[1] == "eventlet":
    import_module("eventlet").monkey_patch()
    new_pool = import_module("eventlet").GreenPool
    size = 150
else:
    new_pool = import_module("multiprocessing").get_context("fork").Pool
    size = 4

import blocking
import shop

orders = shop.orders()
last = orders.pop()
pool = new_pool(size)
list(pool.imap(blocking.handle, orders))
blocking.handle(last)  # the parent's connection still works
