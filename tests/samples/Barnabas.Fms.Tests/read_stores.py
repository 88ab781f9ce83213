"""Checks the layout and types of the demo's stores, and prints one line per store: a sorted JSON array of its readings.

Usage: read_stores.py SQLITE_FILE PARQUET_DIRECTORY S3_ENDPOINT BUCKET/PREFIX MONGODB_URI [WEBHDFS_URL]
"""

import json
import sqlite3
import sys
import tempfile
from collections.abc import Iterable
from contextlib import closing
from datetime import UTC, datetime
from pathlib import Path
from typing import Any
from urllib.parse import quote
from urllib.request import urlopen

import pyarrow as pa
import pyarrow.dataset as ds
from pyarrow import fs
from pymongo import MongoClient

TOPIC = "topics/sensor-data"
MEASURES = ["sensor1", "sensor2", "sensor3", "motor1", "motor2", "motor3"]
COLUMNS = {
    "deviceId": pa.int64(),
    **dict.fromkeys(MEASURES, pa.float64()),
    "isFail": pa.bool_(),
    "time": pa.timestamp("ms", "UTC"),
    "date": pa.string(),
}


def show(rows: Iterable[dict[str, Any]]) -> None:
    readings = ([row["deviceId"], row["time"].astimezone(UTC).isoformat(), bool(row["isFail"]), *(row[name] for name in MEASURES)] for row in rows)
    print(json.dumps(sorted(readings)))


def read_parquet(root: str, filesystem: Any = None) -> list[dict[str, Any]]:
    table = ds.dataset(f"{root}/{TOPIC}", filesystem=filesystem, partitioning="hive").to_table()
    if {field.name: field.type for field in table.schema} != COLUMNS:
        raise ValueError(f"{root} has unexpected columns: {table.schema}")
    rows: list[dict[str, Any]] = table.to_pylist()
    if any(row["date"] != row["time"].date().isoformat() for row in rows):
        raise ValueError(f"{root} has a reading in the directory of another day")
    return rows


def download(url: str, directory: Path) -> None:
    directory.mkdir(parents=True)
    with urlopen(f"{url}?op=LISTSTATUS") as response:
        entries = json.load(response)["FileStatuses"]["FileStatus"]
    for entry in entries:
        source, target = f"{url}/{quote(entry['pathSuffix'])}", directory / entry["pathSuffix"]
        if entry["type"] == "DIRECTORY":
            download(source, target)
        else:
            with urlopen(f"{source}?op=OPEN") as response:
                target.write_bytes(response.read())


def main(database: str, directory: str, endpoint: str, prefix: str, mongodb: str, webhdfs: str = "") -> None:
    with closing(sqlite3.connect(database)) as connection:
        connection.row_factory = sqlite3.Row
        show({**row, "time": datetime.fromisoformat(row["time"])} for row in connection.execute("SELECT * FROM sensor_data"))
    show(read_parquet(directory))
    show(read_parquet(prefix, fs.S3FileSystem(endpoint_override=endpoint, region="us-east-1", access_key="testkey", secret_key="testsecret")))
    client: MongoClient[dict[str, Any]] = MongoClient(mongodb, tz_aware=True)
    show(client["fms"]["sensor_data"].find())
    if webhdfs:
        with tempfile.TemporaryDirectory() as copy:
            download(f"{webhdfs}/{TOPIC}", Path(copy, TOPIC))
            show(read_parquet(copy))


if __name__ == "__main__":
    main(*sys.argv[1:])
