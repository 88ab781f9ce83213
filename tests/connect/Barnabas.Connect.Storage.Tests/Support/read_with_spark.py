"""Prints one line per Parquet directory: a JSON array of its rows, as Spark reads them with partition discovery."""

import sys

import pyarrow as pa
import pyarrow.dataset as ds
from pyspark.sql import DataFrame, SparkSession
from pyspark.sql.pandas.types import from_arrow_schema


def read(spark: SparkSession, directory: str) -> DataFrame:
    """Spark rejects Parquet's TIME type, so a dataset with such a column needs a schema without it, as the manual explains."""
    columns = ds.dataset(directory).schema
    supported = pa.schema(column for column in columns if not pa.types.is_time(column.type))
    reader = spark.read if len(supported) == len(columns) else spark.read.schema(from_arrow_schema(supported))
    return reader.parquet(directory)


def main(directories: list[str]) -> None:
    spark = (
        SparkSession.Builder()
        .master("local[1]")
        .config("spark.ui.enabled", "false")
        .config("spark.ui.showConsoleProgress", "false")
        .config("spark.driver.host", "127.0.0.1")
        .config("spark.driver.extraJavaOptions", "-XX:+UseSerialGC -XX:TieredStopAtLevel=1")
        .getOrCreate()
    )
    for directory in directories:
        rows = read(spark, directory).selectExpr("to_json(struct(*))").collect()
        print("[" + ",".join(row[0] for row in rows) + "]")
    spark.stop()


if __name__ == "__main__":
    main(sys.argv[1:])
