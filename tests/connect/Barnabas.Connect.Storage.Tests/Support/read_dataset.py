"""Prints one line per directory: a JSON array of the rows in its data files, as pyarrow and fastavro read them."""

import gzip
import io
import json
import sys
import zlib
from pathlib import Path
from typing import Any, BinaryIO

import fastavro
import pyarrow as pa
import pyarrow.dataset as ds


def read_snappy_block(file: BinaryIO) -> io.BytesIO:
    """Decompresses an Avro block with pyarrow's snappy, because fastavro's needs another package."""
    block = fastavro.schemaless_reader(file, "bytes")
    data = block[:-4]
    size = 0
    for index, byte in enumerate(data):
        size |= (byte & 0x7F) << (7 * index)
        if byte < 0x80:
            break
    content = pa.decompress(data, size, "snappy", asbytes=True)
    if zlib.crc32(content).to_bytes(4, "big") != block[-4:]:
        raise ValueError("wrong checksum")
    return io.BytesIO(content)


def read_parquet(directory: Path) -> list[Any]:
    """Merges the files' schemas without type promotion, which fails if a column has two types."""
    dataset = ds.dataset(directory, partitioning="hive")
    dataset.to_table()
    schema = pa.unify_schemas([dataset.schema, *(fragment.physical_schema for fragment in dataset.get_fragments())])
    return list(ds.dataset(directory, partitioning="hive", schema=schema).to_table().to_pylist())


def read_file(path: Path) -> list[Any]:
    with gzip.open(path) if path.suffix == ".gz" else path.open("rb") as file:
        return list(fastavro.reader(file)) if path.suffix == ".avro" else [json.loads(line) for line in file]


def read(directory: Path) -> list[Any]:
    files = sorted(path for path in directory.rglob("*") if path.is_file())
    return read_parquet(directory) if files[0].suffix == ".parquet" else [row for path in files for row in read_file(path)]


fastavro.read.BLOCK_READERS["snappy"] = read_snappy_block
for argument in sys.argv[1:]:
    print(json.dumps(read(Path(argument)), default=str))
