# Spark, Java and the sample's programs, for compose.yaml.
FROM python:3.12-slim-bookworm
RUN apt-get update && apt-get install -y --no-install-recommends openjdk-17-jre-headless procps && rm -rf /var/lib/apt/lists/*
WORKDIR /pipeline
COPY requirements.txt .
RUN pip install --no-cache-dir -r requirements.txt
RUN useradd --create-home --uid 1000 pipeline && install -d -o pipeline /pipeline /output
COPY --chown=pipeline *.py *.ipynb ./
ENV PYTHONUNBUFFERED=1
USER pipeline
