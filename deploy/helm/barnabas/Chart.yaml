apiVersion: v2
name: barnabas
description: A Kafka-compatible cluster as a StatefulSet
version: 0.2.0
appVersion: 0.2.0
