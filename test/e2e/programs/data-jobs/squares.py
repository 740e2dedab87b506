"""Adds up the squares below 100,000. Between its two stages, it waits until the test has deleted executor 1."""
import os
import time

from pyspark import SparkContext

context = SparkContext()


def wait_for_executors(is_ready):
    while not is_ready(set(context._jsc.sc().getExecutorIds().mkString(" ").split())):
        time.sleep(1)


def square(number):
    return number % 4, (number * number, {os.environ["SPARK_EXECUTOR_ID"]})


def add(one, other):
    return one[0] + other[0], one[1] | other[1]


def report(label):
    total, executors = sums.values().reduce(add)
    print(label, total, "from executors", *sorted(executors), flush=True)


wait_for_executors(lambda ids: len(ids) == 2)
sums = context.parallelize(range(100_000), 8).map(square).reduceByKey(add, 2)
report("before:")
# The first stage's output on that executor is lost, so Spark has to compute it again.
wait_for_executors(lambda ids: len(ids) == 2 and "1" not in ids)
report("after:")
context.stop()
