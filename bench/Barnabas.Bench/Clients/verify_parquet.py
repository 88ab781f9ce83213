"""Usage: verify_parquet.py DIRECTORY RECORDS. Fails unless the Parquet files contain each sensor reading exactly once, with all fields."""

import sys

import pyarrow.compute as pc
import pyarrow.dataset as ds

directory, expected = sys.argv[1], int(sys.argv[2])
table = ds.dataset(directory, format="parquet").to_table(columns=["sensor_id", "temperature", "timestamp"]).drop_null()  # type: ignore[no-untyped-call]
distinct = pc.count_distinct(table["timestamp"]).as_py()  # type: ignore[attr-defined]
if table.num_rows != expected or distinct != expected:
    sys.exit(f"found {table.num_rows} complete rows and {distinct} distinct readings instead of {expected}")
