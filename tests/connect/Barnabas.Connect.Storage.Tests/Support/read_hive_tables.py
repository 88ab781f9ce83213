"""Usage: read_hive_tables.py METASTORE_URI TABLE... Prints one line per table: a JSON array of its rows, as Spark SQL reads them."""

import sys
import tempfile

from pyspark.sql import SparkSession


def main(metastore: str, tables: list[str], warehouse: str) -> None:
    spark = (
        SparkSession.Builder()
        .master("local[1]")
        .config("spark.ui.enabled", "false")
        .config("spark.ui.showConsoleProgress", "false")
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.driver.extraJavaOptions", "-XX:+UseSerialGC -XX:TieredStopAtLevel=1")
        .config("spark.hadoop.hive.metastore.uris", metastore)
        .config("spark.sql.warehouse.dir", warehouse)
        .enableHiveSupport()
        .getOrCreate()
    )
    for table in tables:
        rows = spark.table(table).selectExpr("to_json(struct(*))").collect()
        print("[" + ",".join(row[0] for row in rows) + "]")
    spark.stop()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as directory:
        main(sys.argv[1], sys.argv[2:], directory)
