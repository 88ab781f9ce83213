"""Prints the documents of collections, as an independent reader. Usage: read_collections.py URI DATABASE COLLECTION..."""

import sys
from typing import Any

from bson import json_util
from pymongo import MongoClient


def main(uri: str, database: str, *collections: str) -> None:
    client: MongoClient[dict[str, Any]] = MongoClient(uri)
    for name in collections:
        print(json_util.dumps(list(client[database][name].find().sort("_id"))))


if __name__ == "__main__":
    main(*sys.argv[1:])
