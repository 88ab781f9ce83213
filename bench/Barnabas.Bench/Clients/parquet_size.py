"""Usage: parquet_size.py DIRECTORY. Prints the total size of the Parquet files as pyarrow writes them with its defaults."""

import io
import sys
from pathlib import Path

import pyarrow.parquet as pq

total = 0
for path in Path(sys.argv[1]).rglob("*.parquet"):
    output = io.BytesIO()
    pq.write_table(pq.ParquetFile(path).read(), output, compression="snappy")  # type: ignore[no-untyped-call]
    total += output.tell()
print(total)
